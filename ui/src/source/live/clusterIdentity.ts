/** Detects that a server shows another cluster. It has a new one after starting afresh, and with --temporary at each start. */
import type { LiveCluster } from "../../pb/sessionpb/v1/session_pb";

export class ClusterIdentity {
  #clusterId = 0n;
  /** By store. */
  #diskIds = new Map<bigint, bigint>();

  /** Takes what a hello says, and reports whether that is of another cluster. An id of 0 is not known. */
  update({ clusterId, stores }: LiveCluster): boolean {
    const reported = stores.filter(({ diskId }) => diskId !== 0n);
    const common = reported.filter(({ storeId }) => this.#diskIds.has(storeId));
    const hasSameDisk = common.some(({ storeId, diskId }) => this.#diskIds.get(storeId) === diskId);
    // One store may have got a new disk. A majority cannot, without losing the cluster's data.
    const members = stores.filter(({ storeId }) => this.#diskIds.has(storeId)).length;
    const hasOtherDisks = !hasSameDisk && 2 * common.length > members;
    const isOther = hasOtherDisks || (clusterId !== 0n && this.#clusterId !== 0n && clusterId !== this.#clusterId);
    if (isOther) this.#diskIds.clear();
    if (isOther || hasSameDisk || common.length === 0) for (const { storeId, diskId } of reported) this.#diskIds.set(storeId, diskId);
    if (clusterId !== 0n) this.#clusterId = clusterId;
    return isOther;
  }
}
