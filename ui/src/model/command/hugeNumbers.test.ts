import { create, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { ActionSchema } from "../../pb/sessionpb/v1/run_pb";
import { noCluster } from "../state/state";
import { commandActions } from "./commandActions";
import { commandManual } from "./help";
import { parseCommand, type CommandLimits } from "./parseCommand";

const limits: CommandLimits = {
  storeIds: [1, 2, 3, 4, 5],
  regionIds: [1, 2],
  regionSelected: 1,
  storesMax: 9,
  keyBytesMax: 64,
  valueBytesMax: 64,
  requestsMax: 16,
  clientsMax: 64,
};
const huge = ["999999", "999999999", "4294967296", "9".repeat(16), "9".repeat(20), "9".repeat(400), "1e30", "-1"];

test("a command with a huge number is refused, or can be sent to the core, which checks it", () => {
  const usages = commandManual(() => true).groups.flatMap((g) => g.commands.map((c) => c.usage));
  const lines = usages.flatMap((usage) =>
    [...usage.matchAll(/\d+(?:\.\d+)?(ms|s|KiB)?/g)].flatMap(({ 0: number, 1: unit = "", index }) =>
      huge.flatMap((n) =>
        [unit, unit && "min", unit && "MiB"].map((u) => usage.slice(0, index) + n + u + usage.slice(index + number.length)),
      ),
    ),
  );
  const unsendable = [...new Set(lines)].filter((line) => {
    try {
      for (const action of commandActions(parseCommand(line, limits), noCluster, 1)) toBinary(ActionSchema, create(ActionSchema, action));
      return false;
    } catch {
      return true;
    }
  });
  expect(lines.length).toBeGreaterThan(500);
  expect(unsendable).toEqual([]);
});
