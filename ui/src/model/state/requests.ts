/** Formats commands and log entries as they would be typed, which is the same in every language. */
import { fromBinary } from "@bufbuild/protobuf";
import type { Peer as PbPeer } from "../../pb/metapb/v1/metapb_pb";
import {
  ConfTransition,
  PeerChangeType,
  RaftCommandRequestSchema,
  ReadMode,
  StatusType,
  type AdminRequest,
  type Compare,
  type PeerChange,
  type RaftCommandRequest,
  type Request,
} from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import type { LogEntry } from "../../pb/sessionpb/v1/event_pb";
import { formatBytes } from "./bytes";
import type { Entry, Put } from "./state";

/** A read without a flag asks for a read index. */
export const readModeFlags: ReadonlyMap<ReadMode | undefined, string> = new Map([
  [ReadMode.LOG, "--log"],
  [ReadMode.LEASE, "--lease"],
  [ReadMode.STALE, "--stale"],
]);

type EntryContent = Pick<Entry, "description" | "puts">;

const noCommand: EntryContent = { description: "" };
const contentsByDigest = new Map<bigint, EntryContent>();

/** Equal digests mean equal entries, so each command is decoded once for all stores. */
export function entryContent(entry: LogEntry): EntryContent {
  if (entry.text || entry.command.length === 0) return noCommand;
  const known = contentsByDigest.get(entry.digest);
  if (known !== undefined) return known;
  let content: EntryContent;
  try {
    const request = fromBinary(RaftCommandRequestSchema, entry.command);
    const puts = request.requests.flatMap(({ request: r }): Put[] =>
      r.case === "put" ? [{ key: formatBytes(r.value.key), value: formatBytes(r.value.value) }] : [],
    );
    content = { description: formatRequest(request, true), puts: puts.length > 0 ? puts : undefined };
  } catch {
    content = noCommand;
  }
  if (contentsByDigest.size > 10_000) contentsByDigest.clear();
  if (entry.digest !== 0n) contentsByDigest.set(entry.digest, content);
  return content;
}

/** inLog: the request is from a log entry, in which new peers have ids. */
export function formatRequest(request: RaftCommandRequest, inLog = false): string {
  if (request.status) {
    return request.status.type === StatusType.REGION_LEADER ? "status leader" : "status";
  }
  if (request.admin) return formatAdminRequest(request.admin, inLog);
  const parts = request.requests.map(formatSingleRequest);
  const compares = request.compares.map(formatCompare);
  const what = parts.join("; ") || "nothing";
  const flag = readModeFlags.get(request.header?.readMode);
  return what + (flag ? ` ${flag}` : "") + (compares.length > 0 ? ` if ${compares.join(" and ")}` : "");
}

/** Formats a request as it would be typed: "split m", "add learner S6", "change add S6 remove S2 --explicit". */
export function formatAdminRequest(admin: AdminRequest, inLog = false): string {
  const r = admin.request;
  switch (r.case) {
    case "split":
      return `split ${quoteBytes(r.value.splitKey)}`;
    case "compactLog":
      return r.value.compactIndex > 0n ? `compact ${r.value.compactIndex}` : "compact";
    case "forgetSessions":
      return "forget sessions";
    case "transferLeader":
      return `transfer ${peerName(r.value.peer)}`;
    case "changePeers": {
      const explicit = r.value.transition === ConfTransition.EXPLICIT ? " --explicit" : "";
      const force = r.value.force ? " --force" : "";
      if (r.value.leaveJoint) return `leave${force}`;
      const changes = r.value.changes.map((c) => `${changeVerb(c, inLog)} ${peerName(c.peer)}`);
      return `${changes.length > 1 ? "change " : ""}${changes.join(" ") || "change nothing"}${explicit}${force}`;
    }
    default:
      return "change the region";
  }
}

/** A member that is added again changes its role. The page's requests contain the role that it has. */
function changeVerb({ type, peer }: PeerChange, inLog: boolean): string {
  const isMember = peer?.role ? true : inLog && peer?.id === 0n;
  switch (type) {
    case PeerChangeType.ADD_LEARNER:
      return isMember ? "demote" : "add learner";
    case PeerChangeType.REMOVE:
      return "remove";
    default:
      return isMember ? "promote" : "add";
  }
}

function peerName(peer: PbPeer | undefined): string {
  if (!peer) return "no store";
  return peer.storeId > 0n ? `S${peer.storeId}` : `peer ${peer.id}`;
}

function formatSingleRequest(request: Request): string {
  const r = request.request;
  switch (r.case) {
    case "get":
    case "seek":
    case "delete":
      return `${r.case} ${quoteBytes(r.value.key)}`;
    case "scan": {
      // A number would be the limit.
      const end = r.value.endKey.length > 0 ? ` ${quoteBytes(r.value.endKey).replace(/^\d+$/, '"$&"')}` : "";
      const limit = r.value.limit > 0 && r.value.limit !== 10 ? ` ${r.value.limit}` : "";
      return `scan ${quoteBytes(r.value.startKey)}${end}${limit}${r.value.reverse ? " --reverse" : ""}`;
    }
    case "put":
      return `put ${quoteBytes(r.value.key)} ${quoteBytes(r.value.value)}`;
    default:
      return "nothing";
  }
}

function formatCompare(compare: Compare): string {
  return compare.expect.case === "value"
    ? `${quoteBytes(compare.key)} = ${quoteBytes(compare.expect.value)}`
    : `absent ${quoteBytes(compare.key)}`;
}

export function quoteBytes(bytes: Uint8Array): string {
  return formatBytes(bytes, 60);
}
