import { expect, test } from "vitest";
import { EventScript } from "../../../tools/testing/eventScript";
import { applyEvent } from "../state/reducer/clusterReducer";
import { noCluster } from "../state/state";
import { withStoreNumbers } from "./conditionNames";
import { conditionGroups } from "./conditions";

const names = ["a", "b", "top", "d", "北京", "leader"];
const unnamed = new EventScript(names.length).events.reduce(applyEvent, noCluster);
const cluster = { ...unnamed, stores: unnamed.stores.map((store, at) => ({ ...store, name: names[at] })) };
const examples = conditionGroups.flatMap(({ conditions }) => conditions.flatMap((condition) => condition.examples));

test("every example means the same with names, and keeps its meaning without them", () => {
  for (const example of examples) {
    const named = example.replace(/S(\d)/g, (_, id) => names[id - 1]);
    expect(withStoreNumbers(named, cluster)).toBe(example);
    expect(withStoreNumbers(example.replace(/S\d/g, "a"), cluster)).toBe(example.replace(/S\d/g, "S1"));
    expect(withStoreNumbers(example, cluster)).toBe(example);
  }
});

test.each([
  ["a = b on B", "a = b on S2"],
  ["b=top", "b=top"],
  ['x = "a and b" on top', 'x = "a and b" on S3'],
  ["the answer is b", "the answer is b"],
  ["b sends a a vote request", "S2 sends S1 a vote request"],
  ["(b follows a) or a store leads", "(S2 follows S1) or a store leads"],
])("%s is read as %s", (typed, numbered) => {
  expect(withStoreNumbers(typed, cluster)).toBe(numbered);
});
