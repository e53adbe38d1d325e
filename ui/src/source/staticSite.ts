import { t } from "../i18n";

/**
 * Whether this page is a copy that `raftplay site` has written (server/internal/view/site). Its host only sends files, so there are no live
 * clusters or classes, and its wasm is compressed with gzip.
 */
export const isStaticSite: boolean = typeof document !== "undefined" && document.querySelector('meta[name="raftplay-site"]') !== null;

/** What to do if a file of the page could not be loaded. */
export const loadAdvice = (): string =>
  isStaticSite ? t("Check your connection, then reload the page.") : t("Check that the server is running, then try again.");
