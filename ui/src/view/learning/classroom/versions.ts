/** Tells students that their page has another version than the teacher's, and so may compute another run. */
import { t } from "../../../i18n";
import type { Shown } from "./news";

declare const PAGE_VERSION: string;

/** That of the page's own code. The run, recording or server on screen may have another. */
export const pageVersion = PAGE_VERSION;

export function versionNotice(): string {
  return t("Your page has a different version from your teacher’s: reload it, and tell your teacher if this notice stays.");
}

/** Nothing is known until the teacher shows something. */
export function isFromOtherVersion(shown: Shown | null): boolean {
  return shown !== null && shown.pageVersion !== pageVersion;
}
