/**
 * The simulated run as it was when the user last left or hid the page: its actions, branches and position, but no events. It is in
 * session storage, which is written at once, belongs to one tab, and is copied when that tab is duplicated.
 *
 * runStore.ts keeps a second copy, with the events. That copy may be behind; the core then computes the events from this one.
 */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema, type BranchList } from "../../pb/sessionpb/v1/session_pb";
import { base64url, fromBase64url } from "../runs/shareLink";
import type { RunPosition } from "../source";
import { tabStorage } from "../storage";
import { encodeBranchList } from "./branchLists";
import type { BranchLabel } from "./knownRun";

export interface BranchesAtExit {
  readonly list: BranchList;
  readonly labels: ReadonlyMap<number, BranchLabel>;
}

export interface RunAtExit extends RunPosition {
  /** Versions before 0.4 do not save it. */
  readonly savedMillis?: number;
  /** Absent if there is only one, or if they did not fit. */
  readonly branches?: BranchesAtExit;
}

/** Session storage holds about 5 MB, and the tab's other runs need room, too. */
const savedBranchesBytesMax = 1 << 20;

const key = "raftplay.run";
/** The name of a store of this tab; see runStore.ts. link: the share link that its run comes from, or "". */
export const tabKey = (link: string): string => (link ? "raftplay.tab.linked" : "raftplay.tab");

/** Whether this tab has had a run, whose events may be stored. */
export const hasStoredRun = (link: string): boolean => tabStorage.get(tabKey(link)) + tabStorage.get(key + link) !== "";

/** Returns false if the browser does not store it. */
export function saveRun({ run, seq, playing, savedMillis, branches }: RunAtExit, link: string): boolean {
  const position = { run: base64url(toBinary(RunSchema, run)), seq: String(seq), playing, savedMillis };
  const set = (entry: object): boolean => tabStorage.set(key + link, JSON.stringify(entry));
  return set({ ...position, branches: branches && encodeBranches(branches) }) || set(position);
}

interface EncodedBranches {
  readonly list: string;
  readonly labels: [number, BranchLabel][];
}

function encodeBranches({ list, labels }: BranchesAtExit): EncodedBranches | undefined {
  const bytes = encodeBranchList(list);
  return bytes.length <= savedBranchesBytesMax ? { list: base64url(bytes), labels: [...labels] } : undefined;
}

function decodeBranches({ list, labels }: EncodedBranches): BranchesAtExit {
  return { list: fromBinary(BranchListSchema, fromBase64url(list)), labels: new Map(labels) };
}

/** Returns the saved run and removes it, so that a run that cannot be restored is not tried again. null if there is none. */
export function takeSavedRun(link: string): RunAtExit | null {
  // Version 0.2 has one entry for all runs, with the link in it.
  const name = tabStorage.json<{ link: string }>(key).link === link ? key : key + link;
  const text = tabStorage.get(name);
  tabStorage.set(name, "");
  try {
    const saved = JSON.parse(text);
    return {
      run: fromBinary(RunSchema, fromBase64url(saved.run)),
      seq: BigInt(saved.seq),
      playing: saved.playing === true,
      savedMillis: saved.savedMillis,
      branches: saved.branches && decodeBranches(saved.branches),
    };
  } catch {
    return null;
  }
}
