import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { PeerRole, RegionSchema } from "../../../pb/metapb/v1/metapb_pb";
import { LostReplicasSchema } from "../../../pb/sessionpb/v1/session_pb";
import { regionFromProto, type RegionView } from "../../state/regions";
import { noCluster, type Cluster, type Store } from "../../state/state";
import { region } from "../../../../tools/testing/eventScript";
import cases from "../../../../../server/internal/live/health/testdata/redundancy.json";
import { lackingReplicas, redundancy } from "./redundancy";

type Members = Parameters<typeof region>[1];

/** Regions 1, 2, … with these members, of which some stores are down, and others wait for their data. */
function situation(members: readonly Members[], down: readonly number[] = [], waiting: readonly number[] = []): [Cluster, RegionView[]] {
  const regions = members.map((m, i): RegionView => {
    const id = i + 1;
    return { id, region: regionFromProto(create(RegionSchema, region(id, m))), leader: undefined };
  });
  const stores = [1, 2, 3, 4, 5].map((id) => {
    const peers = regions.filter((r) => r.region.members.some((m) => m.storeId === id));
    return { id, up: !down.includes(id), peers: peers.map((r) => ({ regionId: r.id, uninitialized: waiting.includes(id), leader: 1 })) } as unknown as Store;
  });
  return [{ ...noCluster, stores } as Cluster, regions];
}

const of = (...args: Parameters<typeof situation>) => redundancy(...situation(...args));

const three = [1, 2, 3];

interface SharedCase {
  readonly name: string;
  readonly regions: readonly { voters: number[]; learners?: number[]; incoming?: number[]; leaving?: number[] }[];
  readonly down?: readonly number[];
  readonly receiving?: readonly number[];
  readonly lacking: readonly { region: number; lost: number[] }[];
}

describe("redundancy", () => {
  it("does not count a leader that has left its region", () => {
    expect(of([three, [2, 3, 4]])?.label).toBe("No leader in 1 of 2 regions");
  });

  it.each(cases as readonly SharedCase[])("agrees with `raftplay ctl status` on which regions lack a replica: $name", (c) => {
    const members = c.regions.map((r): Members => {
      const as = (role: PeerRole, stores: number[] = []) => stores.map((id) => [id, role] as const);
      return [...r.voters, ...as(PeerRole.LEARNER, r.learners), ...as(PeerRole.INCOMING_VOTER, r.incoming), ...as(PeerRole.LEAVING_VOTER, r.leaving)];
    });
    const got = lackingReplicas(...situation(members, c.down, c.receiving));
    expect(got.map(({ view, lost }) => ({ region: view.id, lost }))).toEqual(c.lacking);

    const regionIds = members.map((_, i) => BigInt(i + 1));
    const reported = [...(c.down ?? []), ...(c.receiving ?? [])].map((id) => create(LostReplicasSchema, { storeId: BigInt(id), regionIds }));
    expect(lackingReplicas(...situation(members), reported), "if the stores run, and are reported").toEqual(got);
  });
  it("says what a store lacks, and when a region has no leader", () => {
    const lost = (storeId: bigint, regionId: bigint, bytesLeft = 0n) => create(LostReplicasSchema, { storeId, regionIds: [regionId], behind: bytesLeft > 0n, bytesLeft });
    const label = (...reported: ReturnType<typeof lost>[]) => redundancy(...situation([three, three]), reported)?.label;
    expect(label(lost(3n, 1n, 1024n), lost(3n, 2n, 512n))).toBe("2 of 2 regions lack a replica: 1.5 KiB left to copy to S3");
    expect(label(lost(3n, 1n), lost(3n, 1n))).toBe("1 of 2 regions lack a replica");
    expect(label(lost(2n, 1n), lost(3n, 1n))).toBe("No leader in 1 of 2 regions");
  });
  it("is full when every voter's store is running", () => {
    expect(of([])).toBeNull();
    expect(of([three])).toMatchObject({ full: true, label: "The region is fully replicated" });
    expect(of([three, [1, 2, 4]], [5])).toMatchObject({ full: true, label: "All 2 regions are fully replicated", detail: "3 replicas each, all on stores that are running" });
  });
  it("counts the regions of a lost store until each is replaced", () => {
    expect(of([three, three, three], [3])).toMatchObject({ full: false, label: "3 of 3 regions lack a replica", detail: "Missing in region 1: S3; region 2: S3; region 3: S3" });
    expect(of([[1, 2, 4], three, three], [3])?.label).toBe("2 of 3 regions lack a replica");
    expect(of([[1, 2, 4], [1, 2, 4], [1, 2, 4]], [3])?.full).toBe(true);
  });
  it("does not improve when the last store fails", () => {
    for (const down of [[1, 2], three]) expect(of([three], down)).toMatchObject({ available: false, label: "The region has no leader" });
    expect(of([three], [2])?.available).toBe(true);
  });
  it("does not count a learner, nor a replica that waits for its data", () => {
    expect(of([three, [1, 2, [4, PeerRole.LEARNER]], three])).toMatchObject({ full: false, detail: "Missing in region 2: only 2 of 3 voters" });
    expect(of([[1, 2, 4]], [], [4])?.full).toBe(false);
  });
  it("does not expect more of the others when one region has an additional voter", () => {
    expect(of([three, [1, 2, 3, 4], three])?.full).toBe(true);
    expect(of([three, [1, 2, 3, 4]])).toMatchObject({ full: true, detail: "3 to 4 replicas each, all on stores that are running" });
  });
  it("says when no store may fail", () => {
    expect(of([[1]])).toMatchObject({ label: "The region has a single replica", detail: "No store may fail" });
    expect(of([[1, 2], [1, 2]])?.label).toBe("All 2 regions have only 2 replicas");
    expect(of([[1], [1, 2]])?.label).toBe("All 2 regions have fewer than 3 replicas");
    expect(of([[1], [1], three])?.label).toBe("Most regions have fewer than 3 replicas");
  });
});
