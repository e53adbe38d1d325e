/** Chooses where a command is sent: to the region that holds its key, and to that region's leader. */
import { clone, create } from "@bufbuild/protobuf";
import { RaftCommandRequestSchema, RequestHeaderSchema, type RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { findLeader, findRegionByKey, type RegionView } from "./regions";
import type { Cluster } from "./state";

export interface CommandTarget {
  readonly regionId: number;
  /** The leader; 0 if there is none. */
  readonly storeId: number;
}

/** Reports whether a command reads keys and changes nothing. */
export function onlyReads({ requests }: Pick<RaftCommandRequest, "requests">): boolean {
  return requests.length > 0 && requests.every(({ request }) => request.case !== "put" && request.case !== "delete");
}

/** regionRequested: the region that the user named, or 0; regionSelected: the one shown. */
export function routeCommand(
  cluster: Cluster,
  regions: readonly RegionView[],
  request: RaftCommandRequest | null,
  regionRequested: number,
  regionSelected: number,
): CommandTarget {
  const key = request ? firstKey(request) : null;
  const holder = key ? findRegionByKey(regions, key) : undefined;
  const regionId = regionRequested || (holder?.id ?? regionSelected);
  return { regionId, storeId: (findLeader(cluster, regionId) ?? regions.find(({ id }) => id === regionId)?.leader)?.storeId ?? 0 };
}

/** A command with a key gets no region unless the user has named one: the client finds it for each attempt, since a split may come first. */
export function addressed(request: RaftCommandRequest, regionRequested: number, regionSelected: number): RaftCommandRequest {
  return forRegion(request, regionRequested || (firstKey(request) ? 0 : regionSelected));
}

/** The key that determines the command's region; null if it names none. */
export function firstKey(request: RaftCommandRequest): Uint8Array | null {
  const first = request.requests[0]?.request;
  if (first?.case) return first.case === "scan" ? first.value.startKey : first.value.key;
  return request.admin?.request.case === "split" ? request.admin.request.value.splitKey : null;
}

/** Returns the same request for another region. */
export function forRegion(request: RaftCommandRequest, regionId: number): RaftCommandRequest {
  const copy = clone(RaftCommandRequestSchema, request);
  copy.header ??= create(RequestHeaderSchema);
  copy.header.regionId = BigInt(regionId);
  return copy;
}
