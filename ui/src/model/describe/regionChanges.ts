/** Describes changes of regions. */
import { fromCore, t, tn } from "../../i18n";
import { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import {
  PeerOrigin,
  RegionChangeReason,
  SnapshotStage,
  type Event,
  type SnapshotProgress,
} from "../../pb/sessionpb/v1/event_pb";
import { formatBytes, formatList, formatSize, withDetail } from "../format";
import { isJoint, memberOn } from "../members";
import { describeKeyRange, regionFromProto } from "../regions";
import type { Region } from "../state";
import { describeMembers, listMembers, storeName } from "./names";

type RegionEventKind =
  | "peerCreated"
  | "peerDestroyed"
  | "regionChanged"
  | "logCompacted"
  | "snapshotProgress"
  | "snapshotRestored"
  | "transferStarted";

export function describeRegionEvent(store: string, body: Extract<Event["body"], { case: RegionEventKind }>): string {
  switch (body.case) {
    case "peerCreated": {
      const { peer, origin, parentRegionId } = body.value;
      const region = regionFromProto(peer?.region);
      return origin === PeerOrigin.SPLIT
        ? t("{store} creates a peer of the new region {region} ({range}), which was split from region {parent}", { store, region: region.id, range: describeKeyRange(region), parent: parentRegionId })
        : t("{store} creates a peer of region {region}, which waits for a snapshot", { store, region: region.id });
    }
    case "peerDestroyed":
      return withDetail(t("{store} deletes its peer of region {region} with its log and keys", { store, region: body.value.regionId }), fromCore(body.value.reason));
    case "regionChanged": {
      const { region, regionBefore, reason, index } = body.value;
      const now = regionFromProto(region);
      const values = { store, region: now.id, index };
      if (reason === RegionChangeReason.SPLIT) {
        return t("{store} splits region {region} at {key} (entry {index}): it keeps the keys {range}", { ...values, key: formatBytes(now.end, 40), range: describeKeyRange(now) });
      }
      return t("{store} changes the members of region {region} (entry {index}): {change}", { ...values, change: describeMemberChange(regionFromProto(regionBefore), now) });
    }
    case "logCompacted": {
      const { firstIndex: next, firstIndexBefore: first } = body.value;
      const last = next - 1n;
      return last > first
        ? t("{store} compacts its log: entries {first} to {last} are dropped, and the log begins at entry {next}", { store, first, last, next })
        : t("{store} compacts its log: entry {index} is dropped, and the log begins at entry {next}", { store, index: last, next });
    }
    case "snapshotProgress":
      return describeSnapshotProgress(store, body.value);
    case "snapshotRestored": {
      const peer = body.value.peer;
      const values = { store, region: peer?.region?.id ?? 0n, index: peer?.applied ?? 0n };
      return tn(peer?.keysTotal ?? 0n, "{store} applies the snapshot of region {region} at entry {index}: {count} key", "{store} applies the snapshot of region {region} at entry {index}: {count} keys", values);
    }
    case "transferStarted":
      return t("{store} starts to transfer leadership to {successor} and accepts no commands meanwhile", { store, successor: storeName(Number(body.value.toStore)) });
  }
}

/** "S6 joins as a learner"; for a joint configuration, its two halves. */
export function describeMemberChange(before: Region, now: Region): string {
  if (isJoint(now) && !isJoint(before)) return t("the configuration is now joint: {members}", { members: listMembers(now) });
  if (isJoint(before) && !isJoint(now)) return t("the configuration is no longer joint: {members}", { members: listMembers(now) });
  const ids = [...new Set([...before.members, ...now.members].map((m) => m.storeId))].sort((a, b) => a - b);
  const parts = ids.flatMap((id) => {
    const was = memberOn(before, id)?.role;
    const is = memberOn(now, id)?.role;
    if (was === is) return [];
    const store = storeName(id);
    if (is === undefined) return t("{store} leaves", { store });
    if (was === undefined) return is === PeerRole.LEARNER ? t("{store} joins as a learner", { store }) : t("{store} joins as a voter", { store });
    return is === PeerRole.LEARNER ? t("{store} becomes a learner", { store }) : t("{store} becomes a voter", { store });
  });
  return formatList(parts) || describeMembers(now);
}

function describeSnapshotProgress(store: string, event: SnapshotProgress): string {
  const values = { store, receiver: storeName(Number(event.toStore)), size: formatSize(Number(event.bytesDone)), total: formatSize(Number(event.bytesTotal)) };
  switch (event.stage) {
    case SnapshotStage.STARTED:
      return t("{store} starts to send {receiver} a snapshot of region {region} at entry {index}, {total}", { ...values, region: event.regionId, index: event.index });
    case SnapshotStage.DONE:
      return t("{store} learns that {receiver} has received the whole snapshot, {total}", values);
    case SnapshotStage.FAILED:
      return withDetail(t("{store}'s snapshot to {receiver} fails after {size}", values), fromCore(event.reason));
    default:
      return t("{store} learns that {receiver} has received {size} of {total} of the snapshot", values);
  }
}
