/**
 * Whether this page is a copy that `raftplay site` has written (server/internal/site). Its host only sends files, so there are no live
 * clusters or classes, and its wasm is compressed with gzip.
 */
export const isStaticSite: boolean = typeof document !== "undefined" && document.querySelector('meta[name="raftplay-site"]') !== null;
