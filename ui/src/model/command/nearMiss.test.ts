import { expect, test } from "vitest";
import type { CommandLimits } from "./limits";
import { nearestCommand, withValue } from "./nearMiss";

const limits: CommandLimits = {
  storeIds: [1, 2, 3],
  regionIds: [1],
  regionSelected: 1,
  storesMax: 5,
  keyBytesMax: 16,
  valueBytesMax: 32,
  requestsMax: 4,
  clientsMax: 16,
};

test.each([
  ["set x=1", "put x 1"],
  ["put x=1", "put x 1"],
  ["put x = 1", "put x 1"],
  ["ｓｅｔ\u3000ｘ＝１", "put ｘ １"],
  ["x=1", "put x 1"],
  ["SET city Oslo", "put city Oslo"],
  ["set city to Oslo", "put city Oslo"],
  ["put c New York", 'put c "New York"'],
  ["put c “New York", 'put c "New York"'],
  ["@S2 put c New York if c == Oslo", '@S2 put c "New York" if c = Oslo'],
  ["get New York", 'get "New York"'],
  ["put a 1, put b 2", "put a 1; put b 2"],
  ["kill s1", "crash S1"],
  ["Stop node 2.", "crash S2"],
  ["crashS2", "crash S2"],
  ["S2 restart", "restart S2"],
  ["start server3", "restart S3"],
  ["isolate S1", "partition S1"],
  ["disconnect S1 from S2", "cut S1 S2"],
  ["cut from S1 to S2", "cut S1 > S2"],
  ["add node", "add store"],
  ["heal all", "heal"],
  ["carsh S2", "crash S2"],
  ["ptu a 1", "put a 1"],
  ["partiton S1", "partition S1"],
  ["untl S2 leads", "until S2 leads"],
  ["wait until S2 leads", "until S2 leads"],
  ["get a --stael", "get a --stale"],
  ["get a -log", "get a --log"],
  ["disk S2 ful", "disk S2 full"],
  ["restart S2 wiped", "restart S2 --wiped"],
  ["replace S3 with S4", "replace S3 --with S4"],
  ["clients register 4", "clients registers 4"],
  ["$ etcdctl del city", "delete city"],
  ["etcdctl get --prefix ci", "scan ci cj"],
  ["etcdctl get a --consistency=s", "get a --stale"],
  ["etcdctl member remove S2", "remove S2"],
  ["raftplay ctl put a 1", "put a 1"],
  ["`get city`", "get city"],
  ["remove city", "delete city"],
  ["KEYS *", "scan"],
  ["setnx a 1", "put a 1 if absent a"],
  ["mset a 1 b 2", "put a 1; put b 2"],
])("for %s, the offer is %s", (typed, offer) => expect(nearestCommand(typed, limits)).toBe(offer));

test.each(["", "jump", "put", "put city", "crash S9", "remove S9", "loss 130%", `put k ${"x".repeat(40)}`, "constructor 1", "crash S1"])(
  "for %j, nothing is offered",
  (typed) => expect(nearestCommand(typed, limits)).toBe(""),
);

test("the condition that the simulation suggests is offered in its place", () => {
  const sentence = 'There is no condition "two stores leed". Did you mean "two stores lead"?';
  expect(nearestCommand("until S1 is up then two stores leed.", limits, sentence)).toBe("until S1 is up then two stores lead");
});

test.each([
  ["New York", '"New York"'],
  ["St. John’s ", '"St. John’s"'],
  ["'s-Hertogenbosch", `"'s-Hertogenbosch"`],
  ["“Rio de Janeiro", '"Rio de Janeiro"'],
])("after the page has typed put city, %s is the value", (typed, value) => {
  expect(withValue(`put city ${typed}`, limits, "put city ")).toBe(`put city ${value}`);
});

test.each(["", "Oslo", "“New York”", "Oslo if city", "put city Oslo"])("after the page has typed put city, %j gets no quotes", (typed) => {
  expect(withValue(`put city ${typed}`, limits, "put city ")).toBe("");
});

test.each([
  ["New York", 'put city "New York"'],
  ["Oslo", "put city Oslo"],
  ["put city put city Oslo", "put city Oslo"],
])("after the page has typed put city, the offer for the line %s is %s", (line, offer) => {
  expect(nearestCommand(line, limits, "", "put city ")).toBe(offer);
});
