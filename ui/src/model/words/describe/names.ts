/** Names of stores, roles and states. */
import { formatNumber, fromCore, t, tc, tn } from "../../../i18n";
import { PeerRole } from "../../../pb/metapb/v1/metapb_pb";
import { ProgressState } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { formatBytes } from "../../state/bytes";
import { formatList, formatSeries, joinFacts, toSentence } from "../format";
import { displayRole, isJoint, learners, voterRoles, voters, votersOld, type DisplayRole } from "../../state/members";
import { findPeer } from "../../state/regions";
import type { Peer, Region, Store } from "../../state/state";

let names: ReadonlyMap<number, string> = new Map();
let inferred: Store["inferred"];
let onRead = (): void => {};

/** Reports whether the stores that were named last are known only from their messages. */
export const isInferred = (): boolean => inferred !== undefined;

/** An index as those stores count it. */
export const shownIndex = (index: number): number => index + (inferred?.indexOffset ?? 0);

/** Members of an etcd cluster have names, and so may stores with given logs. They replace S1, S2 and so on. Reports whether any has changed. */
export function nameStores(stores: readonly Store[]): boolean {
  inferred = stores[0]?.inferred;
  const named = stores.filter((s) => s.name);
  if (named.length === names.size && named.every((s) => names.get(s.id) === s.name)) return false;
  names = new Map(named.map((s) => [s.id, s.name!]));
  return true;
}

/** subscribe is called whenever a name is read, so that the page can show new names where the ids stay the same. */
export function watchNames(subscribe: () => void): void {
  onRead = subscribe;
}

/** For places with little room: without the domain that all names share, and only the last characters of a long one. */
export function shortStoreName(id: number): string {
  const name = storeName(id);
  const domain = name.slice(name.indexOf(".") + 1 || Infinity);
  const host = domain && [...names.values()].every((n) => n.endsWith(`.${domain}`)) ? name.slice(0, -domain.length - 1) : name;
  const characters = [...host];
  return characters.length > 9 ? `…${characters.slice(-8).join("")}` : host;
}

/** A member that its logs do not name is described, as "the member" or "peer 5". A single word is a real name, even if it is "one". */
export function wordStoreName(name: string): string {
  return name.includes(" ") ? fromCore(name) : name;
}

export function storeName(id: number): string {
  onRead();
  return wordStoreName(names.get(id) ?? `S${id}`);
}

/** A store's name, or a key in quotation marks, which only looks like one. */
const storeInText = /"(?:[^"\\]|\\.)*"|\bS(\d+)\b/g;

/** The core numbers all stores. Only what it says about another program already has their names. */
function withStoreNames(text: string): string {
  return isInferred() ? text : text.replace(storeInText, (found, id?: string) => (id ? storeName(Number(id)) : found));
}

/** Translates words of the core, and gives their stores the names on the stage. */
export const fromCoreWithNames = (text: string): string => withStoreNames(fromCore(text));

/** The same as a sentence. A name at its beginning keeps its case. */
export const sentenceFromCore = (text: string): string => withStoreNames(toSentence(fromCore(text)));

/** The names of the stores 1 to count. */
export function firstStoreNames(count: number): string[] {
  return Array.from({ length: count }, (_, at) => storeName(at + 1));
}

/** The user is "Client"; workload clients have numbers. Those of a test are named as in their messages. */
export function clientName(workloadClient: number): string {
  if (inferred) return `c${workloadClient}`;
  return workloadClient > 0 ? t("Client {number}", { number: workloadClient }) : t("Client");
}

/** "S1, S2, S3". */
export function storeNames(ids: readonly number[]): string {
  return formatSeries(ids.map(storeName));
}

/** "S1, S2 and S3". */
export function listStores(ids: readonly number[]): string {
  return formatList(ids.map(storeName));
}

/** "leader", "pre-candidate" and so on, as shown in the list of stores. */
export function roleLabel(role: Role): string {
  if (role === Role.UNSPECIFIED) return t("unknown");
  return displayRoleLabel(voterRoles[role] ?? "follower", 0);
}

/** A store's role in a region: "leader", "learner", "waits for a snapshot", "no peer of region 2", "down". */
export function displayRoleLabel(role: DisplayRole, regionId: number): string {
  switch (role) {
    case "waiting":
      return t("waits for a snapshot");
    case "none":
      return t("no peer of region {region}", { region: regionId });
    case "down":
      return tc("store", "down");
    case "learner":
      return t("learner");
    case "leader":
      return t("leader");
    case "candidate":
      return t("candidate");
    case "pre-candidate":
      return t("pre-candidate");
    case "follower":
      return t("follower");
  }
}

/** The same for a store, which may be retired, or have a role that is not known. */
export function storeRoleLabel(store: Store, regionId: number): string {
  const peer = findPeer(store, regionId);
  if (store.retired) return tc("store", "retired");
  return store.up && peer?.role === Role.UNSPECIFIED ? t("unknown") : displayRoleLabel(displayRole(store, peer), regionId);
}

/** Of a store that is known only from others, 0 stands for a term that is not known. */
export function hasKnownTerm({ logMissing, journalMissing, inferred, silentSinceMicros }: Store, peer: Peer): boolean {
  return peer.term > 0 || !(logMissing || journalMissing || inferred || silentSinceMicros !== undefined);
}

/** "S3, leader, term 4" or "S3, down, term 4"; "S6, no peer of region 1". */
export function describeStore(store: Store, regionId: number): string {
  const peer = findPeer(store, regionId);
  const term = peer && displayRole(store, peer) !== "waiting" && hasKnownTerm(store, peer) && t("term {term}", { term: peer.term });
  const missing = [store.logMissing && t("no log"), store.journalMissing && t("no journal")];
  return joinFacts([storeName(store.id), storeRoleLabel(store, regionId), term, store.paused && tc("store", "paused"), ...missing]);
}

/** A member's role: "voter", "learner", "new voter". */
export function memberRoleLabel(role: PeerRole): string {
  switch (role) {
    case PeerRole.LEARNER:
      return t("learner");
    case PeerRole.INCOMING_VOTER:
      return t("new voter");
    case PeerRole.DEMOTING_VOTER:
      return t("old voter, becoming a learner");
    case PeerRole.LEAVING_VOTER:
      return t("old voter, being removed");
    default:
      return t("voter");
  }
}

/** "voters S1, S2, S3, learner S6", or for a joint configuration "joint: old S1, S2, S3, new S1, S2, S6". */
export function describeMembers(region: Region): string {
  return isJoint(region) ? t("joint: {members}", { members: listMembers(region) }) : listMembers(region);
}

/** Like describeMembers, without the word "joint". */
export function listMembers(region: Region): string {
  const [voting, learning] = [voters(region), learners(region)];
  return joinFacts([
    isJoint(region)
      ? t("old {oldVoters}, new {newVoters}", { oldVoters: storeNames(votersOld(region)), newVoters: storeNames(voting) })
      : tn(voting.length, "voter {stores}", "voters {stores}", { stores: storeNames(voting) }),
    learning.length > 0 && tn(learning.length, "learner {stores}", "learners {stores}", { stores: storeNames(learning) }),
  ]);
}

export function formatPercent(ppm: number): string {
  return `${formatNumber(Number((ppm / 10_000).toFixed(2)))}%`;
}

export function progressStateLabel(state: ProgressState): string {
  switch (state) {
    case ProgressState.PROBE:
      return tc("state of replication", "probe");
    case ProgressState.REPLICATE:
      return tc("state of replication", "replicate");
    case ProgressState.SNAPSHOT:
      return tc("state of replication", "snapshot");
    default:
      return "–";
  }
}

/** "all keys", "up to m", "from m on", "m to t". */
export function describeKeyRange(region: Pick<Region, "start" | "end">): string {
  const start = formatBytes(region.start, 24);
  const end = formatBytes(region.end, 24);
  if (region.start.length === 0) return region.end.length === 0 ? t("all keys") : tc("range of keys", "up to {end}", { end });
  return region.end.length === 0 ? tc("range of keys", "from {start} on", { start }) : tc("range of keys", "{start} to {end}", { start, end });
}

/** "8.4", as `raftplay ctl status` prints it. */
export function formatEpoch({ version, confVer }: Region): string {
  return `${version}.${confVer}`;
}
