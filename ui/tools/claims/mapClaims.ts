/** Compares the map with the simulated stores. Quorums are found by trying every crash, and not with the page's rules. */
import { describeTroubles } from "../../src/model/regionMap/mapWords";
import { buildMap } from "../../src/model/regionMap/regionMap";
import { compareBytes } from "../../src/model/state/bytes";
import type { Cluster, Health, Peer, Region, RegionStatus, ReplicaState } from "../../src/model/state/state";
import { PeerRole } from "../../src/pb/metapb/v1/metapb_pb";
import { ProgressState } from "../../src/pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import type { Truth } from "./situation";
import type { Note } from "./stateClaims";

export function compareMap(page: Cluster, truth: Truth, note: Note): void {
  const map = buildMap(page, false, Infinity);
  const regions = map.columns.map(({ regions }) => regions[0]);
  const same = (form: string, shown: unknown, actual: unknown): void =>
    note(form, String(shown) === String(actual), () => `the map has ${String(shown)}, but it is ${String(actual)}`);

  const peers = truth.now.stores.flatMap((store) => store.peers.filter((peer) => !peer.uninitialized));
  peers.sort((a, b) => compareBytes(a.region.start, b.region.start) || a.regionId - b.regionId);
  same(
    "a column for each region, in key order",
    regions.map(({ region }) => region.id),
    [...new Set(peers.map((peer) => peer.regionId))],
  );
  same(
    "a row for each store",
    map.rows.map((row) => row.storeId),
    truth.now.stores.map((store) => store.id),
  );

  const facts = regions.map(({ region: { id } }) =>
    readFacts(
      peers.filter((peer) => peer.regionId === id),
      truth,
    ),
  );
  for (const { storeId, cells, leaders, replicas, sizeBytes } of map.rows) {
    cells.forEach(({ state }, i) =>
      note(`a replica is "${state}"`, isInState(state, storeId, facts[i], truth), () => `region ${facts[i].region.id} on S${storeId}`),
    );
    same("a store's leaders", leaders, facts.filter(({ leader }) => leader?.storeId === storeId).length);
    same("a store's replicas", replicas, facts.filter(({ region }) => region.members.some((m) => m.storeId === storeId)).length);
    const held = facts.filter((_, i) => cells[i].state !== "none" && cells[i].state !== "snapshot");
    if (sizeBytes !== null)
      same(
        "a store's size",
        sizeBytes,
        held.reduce((sum, { bytes }) => sum + bytes, 0),
      );
  }
  const healths = regions.map((status, i) => trueHealth(status, facts[i], truth));
  healths.forEach((health, i) => same(`a region is "${health}"`, map.columns[i].health, health));
  for (const { health, text } of describeTroubles(map))
    same(`the number of "${health}"`, parseInt(text), healths.filter((h) => h === health).length);
  const worst = (["noLeader", "noQuorum", "fragile", "healthy"] as const).find((health) => healths.includes(health));
  same("a shared column shows its worst region", buildMap(page, false, 1).columns[0]?.health, worst);
}

interface Facts {
  readonly region: Region;
  readonly leader: Peer | undefined;
  readonly bytes: number;
}

function readFacts(peers: readonly Peer[], truth: Truth): Facts {
  const leader = peers
    .filter((peer) => peer.role === Role.LEADER && truth.store(peer.storeId).up)
    .sort((a, b) => b.term - a.term)
    .at(0);
  const [newest] = peers.map((peer) => peer.region).sort((a, b) => b.version - a.version || b.confVer - a.confVer);
  const [{ keys }] = peers.toSorted((a, b) => b.applied - a.applied);
  return { region: leader?.region ?? newest, leader, bytes: keys.reduce((sum, key) => sum + key.keyBytes.length + key.valueSizeBytes, 0) };
}

function areApart(a: number, b: number | undefined, { now }: Truth): boolean {
  return (
    a !== b && now.config!.links.some((l) => (l.cut || l.clogged) && [l.fromStore, l.toStore].every((id) => [a, b].includes(Number(id))))
  );
}

function isInState(state: ReplicaState, storeId: number, { region, leader }: Facts, truth: Truth): boolean {
  const member = region.members.find((m) => m.storeId === storeId);
  const { up, paused } = truth.store(storeId);
  if (!member) return state === "none";
  if (!up || paused) return state === (up ? "paused" : "down");
  if (leader?.storeId === storeId) return state === "leader";
  if (areApart(storeId, leader?.storeId, truth)) return state === "cutOff";
  const peer = truth.peer(storeId, region.id);
  if (peer?.uninitialized || leader?.progress.some((p) => p.peerId === member.peerId && p.state === ProgressState.SNAPSHOT))
    return state === "snapshot";
  const lacking = peer?.peerId === member.peerId ? (leader?.commit ?? 0) - peer.lastIndex : Infinity;
  return state === "lagging" ? lacking > 0 : lacking <= 16 && state === (member.role === PeerRole.LEARNER ? "learner" : "follower");
}

/** Which replicas lag is taken from the cells, which are checked by themselves. */
function trueHealth({ replicas }: RegionStatus, { region: { members }, leader }: Facts, truth: Truth): Health {
  if (!leader) return "noLeader";
  const halves = [[PeerRole.INCOMING_VOTER], [PeerRole.DEMOTING_VOTER, PeerRole.LEAVING_VOTER]].map((roles) =>
    members.filter(({ role }) => role === PeerRole.VOTER || roles.includes(role)),
  );
  const decide = (some: typeof members): boolean => halves.every((half) => 2 * half.filter((m) => some.includes(m)).length > half.length);
  const reached = members.filter(
    ({ storeId }) => truth.store(storeId)?.up && !truth.store(storeId).paused && !areApart(storeId, leader.storeId, truth),
  );
  if (!reached.some((m) => m.storeId === leader.storeId) || !decide(reached)) return "noQuorum";
  const current = reached.filter((m) => !["lagging", "snapshot"].includes(replicas[members.indexOf(m)]));
  return current.every((crashed) => decide(current.filter((m) => m !== crashed))) ? "healthy" : "fragile";
}
