/**
 * The simulated run, kept by the browser while the page reloads. Each tab has its own: session storage is not shared, and is
 * copied when a tab is duplicated.
 */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { base64url, fromBase64url, isShareLink } from "../runs/shareLink";
import type { RunPosition } from "../source";

const key = "raftplay.run";
/** The name of this tab's store; see runStore.ts. */
export const tabKey = "raftplay.tab";

function shareLink(): string {
  return isShareLink(location.hash) ? location.hash : "";
}

/** Also if the page is reached through the browser's history. */
function isReload(): boolean {
  const [navigation] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  return navigation?.type !== "navigate";
}

/** Whether this tab has had a run whose events may be stored. */
export function hasStoredRun(): boolean {
  try {
    return sessionStorage.getItem(tabKey) !== null && shareLink() === "";
  } catch {
    return false;
  }
}

/** Returns false if the browser does not store it. */
export function saveRun({ run, seq, playing }: RunPosition): boolean {
  try {
    const saved = { run: base64url(toBinary(RunSchema, run)), seq: String(seq), playing, link: shareLink() };
    sessionStorage.setItem(key, JSON.stringify(saved));
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns the saved run and removes it, so that a run that cannot be restored is not tried again. null if there is none, or if
 * the user has opened a share link since.
 */
export function takeSavedRun(): RunPosition | null {
  try {
    const saved = JSON.parse(sessionStorage.getItem(key) ?? "null");
    sessionStorage.removeItem(key);
    const opensLink = shareLink() !== "" && (shareLink() !== saved?.link || !isReload());
    if (!saved || opensLink) return null;
    return { run: fromBinary(RunSchema, fromBase64url(saved.run)), seq: BigInt(saved.seq), playing: saved.playing === true };
  } catch {
    // Storage is forbidden, or holds something else.
    return null;
  }
}
