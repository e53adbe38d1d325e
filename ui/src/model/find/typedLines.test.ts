/** The search writes its actions as commands in Go. The page's parser must read the same actions from them. */
import { readFileSync } from "node:fs";
import { fromJson, toJson, type JsonValue } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { ActionSchema, ConfigSchema } from "../../pb/sessionpb/v1/run_pb";
import { commandActions } from "../command/commandActions";
import { limitsOf } from "../command/limitsOf";
import { parseCommand } from "../command/parseCommand";
import { noCluster, type Cluster, type Message, type Store } from "../state/state";
import { lineWithNames } from "./commandWords";

interface TypedLine {
  readonly line: string;
  readonly stores: number;
  readonly config: JsonValue;
  readonly action: JsonValue;
}

const file = readFileSync(`${import.meta.dirname}/../../../../internal/generate/shortrun/testdata/typed.jsonl`, "utf8");
const typedLines = file
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line) as TypedLine);
const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);

test.each(typedLines)("$line", ({ line, stores, config, action }) => {
  // A command may only name a message that is in flight.
  const messages = [{ id: Number(line.split(" ")[1]) } as Message];
  for (const nameOf of [() => "", (id: number) => `store${"abcdefghi"[id - 1]}`]) {
    const named = upTo(stores).map((id) => ({ id, name: nameOf(id), peers: [] }) as unknown as Store);
    const cluster: Cluster = { ...noCluster, config: fromJson(ConfigSchema, config), stores: named, messages };
    const limits = { ...limitsOf(cluster, null), regionIds: upTo(20), storesMax: 9 };
    const parsed = parseCommand(lineWithNames(line, cluster), limits);
    expect(parsed).not.toHaveProperty("sentence");
    expect(commandActions(parsed, cluster, 1).map((own) => toJson(ActionSchema, own))).toEqual([action]);
  }
});
