/**
 * The simulated run, kept by the browser while the page reloads. Each tab has its own: session storage is not shared, and is
 * copied when a tab is duplicated.
 */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { base64url, fromBase64url } from "../runs/shareLink";
import type { RunPosition } from "../source";
import { tabStorage } from "../storage";

const key = "raftplay.run";
/** The name of a store of this tab; see runStore.ts. link: the share link that its run comes from, or "". */
export const tabKey = (link: string): string => (link ? "raftplay.tab.linked" : "raftplay.tab");

/** Whether this tab has had a run, whose events may be stored. */
export const hasStoredRun = (link: string): boolean => tabStorage.get(tabKey(link)) + tabStorage.get(key + link) !== "";

/** Returns false if the browser does not store it. */
export function saveRun({ run, seq, playing }: RunPosition, link: string): boolean {
  return tabStorage.set(key + link, JSON.stringify({ run: base64url(toBinary(RunSchema, run)), seq: String(seq), playing }));
}

/** Returns the saved run and removes it, so that a run that cannot be restored is not tried again. null if there is none. */
export function takeSavedRun(link: string): RunPosition | null {
  // Version 0.2 has one entry for all runs, with the link in it.
  const name = tabStorage.json<{ link: string }>(key).link === link ? key : key + link;
  const text = tabStorage.get(name);
  tabStorage.set(name, "");
  try {
    const saved = JSON.parse(text);
    return { run: fromBinary(RunSchema, fromBase64url(saved.run)), seq: BigInt(saved.seq), playing: saved.playing === true };
  } catch {
    return null;
  }
}
