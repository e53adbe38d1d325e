/**
 * Takes over the runs that versions 0.2 to 0.4 have stored. Each of their tabs had a database for its own run, and one for that of a link.
 * When it was left, it also wrote the run to sessionStorage, which may be ahead of the database.
 */
import { fromBinary } from "@bufbuild/protobuf";
import { deleteDB, openDB } from "idb";
import { isUntouched } from "../../model/runs/revision";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema, type Hello } from "../../pb/sessionpb/v1/session_pb";
import { fromBase64url } from "../runs/shareLink";
import { continues } from "../simulation/branchLists";
import type { BranchLabel, Shown } from "../simulation/knownRun";
import { branchesOf, hasActionsOf, noPosition, runsOf, type WholeRun } from "../simulation/wholeRun";
import { tabStorage } from "../storage";
import { KeptRun } from "./keptRun";
import { Item } from "./work";

const databasePrefix = "raftplay run ";
/** The link that the run comes from follows it. */
const exitPrefix = "raftplay.run";
const tabKey = (link: string): string => (link ? "raftplay.tab.linked" : "raftplay.tab");
const answerMillisMax = 700;

interface OldRecord {
  readonly savedMillis: number;
  readonly shown: Shown;
  readonly branches: Uint8Array;
  /** For each action that has been carried out, the last event before it. */
  readonly actionSeqs: ReadonlyMap<number, readonly number[]>;
  readonly labels?: ReadonlyMap<number, BranchLabel>;
}

interface OldExit {
  /** Only 0.2 has it, with one entry for all runs. */
  readonly link?: string;
  readonly run: string;
  readonly seq: string;
  readonly playing?: boolean;
  readonly savedMillis?: number;
  readonly branches?: { readonly list: string; readonly labels: [number, BranchLabel][] };
}

interface OldRun {
  readonly whole: WholeRun;
  readonly savedMillis: number;
}

/** Resolves with the ids of this tab's runs, by the link that they come from. The old copy of a run stays until the new one is stored. */
export async function migrateRuns(hello: Hello): Promise<Map<string, string>> {
  const keep = async ({ whole, savedMillis }: OldRun, id?: string): Promise<KeptRun> => {
    const kept = new KeptRun(whole, { givenActions: 0 }, new Item("run", id));
    const body = kept.body();
    const isWork = runsOf(whole).some((run) => !isUntouched(run, hello));
    await kept.item.put({ value: kept.value(), isWork, changedMillis: savedMillis }, body);
    return kept;
  };
  const ofDatabases = await readDatabases().catch(() => new Map<string, OldRun | null>());
  const ofTab = new Map<string, string>();
  for (const key of tabStorage.keys().filter((key) => key.startsWith(exitPrefix))) {
    const { link = key.slice(exitPrefix.length), ...exit } = tabStorage.json<OldExit>(key) as OldExit;
    const name = tabStorage.get(tabKey(link));
    const [stored, atExit] = [ofDatabases.get(name), readExit(exit)];
    if (!atExit) continue;
    const newest = stored && newestOf(stored, atExit);
    if (newest) ofDatabases.set(name, newest);
    const kept = newest ? null : await keep(atExit);
    ofTab.set(link, kept?.id ?? name);
    if (kept?.item.isSaved ?? true) tabStorage.set(key, "");
  }
  if (!ofTab.has("") && ofDatabases.get(tabStorage.get(tabKey("")))) ofTab.set("", tabStorage.get(tabKey("")));
  for (const [name, old] of ofDatabases) {
    const known = await Item.open("run", name);
    // A tab of the old version may have used the database again since an earlier migration.
    const item = old && known?.entry!.changedMillis !== old.savedMillis ? (await keep(old, name)).item : known;
    if (item?.isSaved ?? true) void deleteDB(name).catch(() => {});
  }
  return ofTab;
}

/** By name; null for one that has no run. Those of tabs that are still open are left out, and so are damaged ones. */
async function readDatabases(): Promise<Map<string, OldRun | null>> {
  const names = (await indexedDB.databases()).map(({ name = "" }) => name).filter((name) => name.startsWith(databasePrefix));
  const held = names.length > 0 ? await lockedNames() : new Set();
  const found = new Map<string, OldRun | null>();
  for (const name of names.filter((name) => !held.has(name))) {
    const db = await openDB(name);
    try {
      const record = db.objectStoreNames.contains("run") ? ((await db.get("run", "run")) as OldRecord | undefined) : undefined;
      found.set(name, record ? readRecord(record) : null);
    } catch {
      // It is damaged, and stays as it is.
    }
    db.close();
  }
  return found;
}

/** The databases of tabs that are still open. Browsers have locks only over https and on localhost. Elsewhere, those tabs answer a message. */
async function lockedNames(): Promise<ReadonlySet<string | undefined>> {
  if (navigator.locks) return new Set((await navigator.locks.query()).held?.map((lock) => lock.name));
  const [tabs, held] = [new BroadcastChannel("raftplay.locks"), new Set<string>()];
  tabs.onmessage = ({ data }: MessageEvent<string[] | null>) => data?.forEach((name) => held.add(name));
  tabs.postMessage(null);
  await new Promise((resolve) => setTimeout(resolve, answerMillisMax));
  tabs.close();
  return held;
}

function readRecord({ savedMillis, shown, branches, actionSeqs, labels = new Map() }: OldRecord): OldRun {
  const { branchId, seq, nowMicros, playing } = shown;
  const list = { ...fromBinary(BranchListSchema, branches), branchId };
  const run = list.branches[branchId - 1].run!;
  const actionsDone = actionSeqs.get(branchId)?.filter((before) => before < seq).length ?? 0;
  const next = run.actions.at(actionsDone);
  // The time alone would also be after an action of that instant which the user has gone back over.
  const position = next?.atMicros === nowMicros && !next.byTime ? { steps: next.afterStep, actionsDone } : { byTime: true };
  return { whole: { run: { ...run, nowMicros, ...position }, seq: BigInt(seq), playing, branches: { list, labels } }, savedMillis };
}

/** Returns null if it is damaged. */
function readExit({ run, seq, playing = false, savedMillis = Date.now(), branches }: OldExit): OldRun | null {
  try {
    const decoded = branches && { list: fromBinary(BranchListSchema, fromBase64url(branches.list)), labels: new Map(branches.labels) };
    const whole = { run: fromBinary(RunSchema, fromBase64url(run)), seq: BigInt(seq), playing, branches: decoded };
    return whole.run.config ? { whole, savedMillis } : null;
  } catch {
    return null;
  }
}

/** Joins the two copies of a run. Returns null if neither has all of the other, so that both must be kept. */
function newestOf(stored: OldRun, atExit: OldRun): OldRun | null {
  const { run } = atExit.whole;
  const { list, labels } = branchesOf(stored.whole);
  if (!continues({ ...run, actions: [] }, { ...stored.whole.run, actions: [] })) return null;
  // It lacks the branches if it was saved before 0.4, or if they did not fit.
  if (!atExit.whole.branches && continues(run, stored.whole.run)) {
    const current = { run: { ...run, ...noPosition }, actions: run.actions.length };
    const headSeq = (before: bigint): bigint => (before > atExit.whole.seq ? before : atExit.whole.seq);
    const branches = list.branches.map((each) =>
      each.id === list.branchId ? { ...each, ...current, headSeq: headSeq(each.headSeq) } : each,
    );
    return { ...atExit, whole: { ...atExit.whole, branches: { list: { ...list, branches }, labels } } };
  }
  if (hasActionsOf(atExit.whole, stored.whole)) return atExit;
  // Hiding a tab counted as leaving it. The tab may have been used again after that, and then have crashed.
  return hasActionsOf(stored.whole, atExit.whole) ? stored : null;
}
