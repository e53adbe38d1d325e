import { create } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { DiskFault, FilterAction } from "../../../pb/sessionpb/v1/fault_pb";
import { RecoveryResultSchema } from "../../../pb/sessionpb/v1/session_pb";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { noCluster, type Cluster } from "../../state/state";
import { EventScript } from "../../../../tools/testing/eventScript";
import { describeRegionRecovery, recoveryTitle } from "./recovery";

type Body = Parameters<EventScript["add"]>[1];
const cluster = (...events: (readonly [number, Body])[]) => {
  const script = new EventScript(5);
  for (const [storeId, body] of events) script.add(storeId, body);
  return script.events.reduce(applyEvent, noCluster);
};
const crash = { case: "storeCrashed", value: {} } as const;
const cut = (from: number, to: number) => ({ fromStore: BigInt(from), toStore: BigInt(to), cut: true });
const title = (checked: Cluster, recovers: boolean, ...storeIds: number[]) =>
  recoveryTitle(create(RecoveryResultSchema, { recovers, storeIds: storeIds.map(BigInt) }), checked);

describe("the recovery check", () => {
  test("answers for the cluster as it is", () => {
    expect(title(cluster(), true)).toBe("Yes, as things stand");
    expect(title(cluster([1, crash]), false)).toBe("No, not as things stand");
  });

  test("names what has to be repaired, and nothing that works already", () => {
    const checked = cluster([1, crash], [2, crash], [4, crash]);
    expect(title(checked, true, 3, 4, 5)).toBe("Yes, if S4 comes back");
    expect(title(checked, true, 1, 2, 5)).toBe("Yes, if S1 and S2 come back");
    expect(title(checked, false, 3, 4, 5)).toBe("No, not even if S4 comes back");
  });

  test("names links only if they are between these stores", () => {
    const checked = cluster([0, { case: "settingsChanged", value: { links: [cut(1, 2), cut(2, 1), cut(1, 5)] } }]);
    expect(title(checked, true, 1, 2, 3)).toBe("Yes, if the network between S1, S2 and S3 is repaired");
    expect(title(checked, true, 2, 3, 5)).toBe("Yes, with S2, S3 and S5");
    expect(title(checked, false, 2, 3, 5)).toBe("No, not with S2, S3 and S5");
  });

  test("names every kind of fault that the repair ends", () => {
    const checked = cluster(
      [1, crash],
      [2, { case: "storePaused", value: {} }],
      [3, { case: "faultScheduled", value: { diskFault: DiskFault.FULL } }],
      [3, { case: "clockSet", value: { clock: { ratePpm: 2_000_000 } } }],
      [0, { case: "settingsChanged", value: { filters: [{ action: FilterAction.DROP, toStore: 3n }] } }],
    );
    expect(title(checked, true, 1, 2, 3)).toBe(
      "Yes, if S1 comes back, S2 is resumed, S3 gets a working disk, S3 gets a correct clock and the network between S1, S2 and S3 is repaired",
    );
  });

  test("says for each region when it was available, or why it is not", () => {
    const region = { regionId: 1n, leaderStore: 1n, afterMicros: 0n, reason: "", serves: false, $typeName: "sessionpb.v1.RegionRecovery" } as const;
    expect(describeRegionRecovery({ ...region, serves: true, afterMicros: 1_200_000n })).toBe("available after 1.2 s");
    expect(describeRegionRecovery({ ...region, reason: "no leader was elected" })).toBe("no leader was elected");
  });
});
