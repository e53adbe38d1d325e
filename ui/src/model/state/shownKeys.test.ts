import { expect, test } from "vitest";
import { encodeText } from "./bytes";
import { clusterFromKeyframe } from "./reducer/clusterReducer";
import { chooseKeys, putOnlyInLog, valueAt } from "./shownKeys";
import type { Entry, Operation, Peer } from "./state";
import { keyframe, put } from "../../../tools/testing/eventScript";

const [empty] = clusterFromKeyframe(keyframe(1)).stores[0].peers;

function peer(pairs: Record<string, string>, more = 0): Peer {
  const keys = Object.entries(pairs).map(([key, value]) => ({
    key,
    keyBytes: encodeText(key),
    value,
    valueSizeBytes: value.length,
    revision: 1,
  }));
  return { ...empty, keys, keysTotal: keys.length + more };
}

const used = (...keys: string[]) => keys.map((key) => ({ request: put(key, "1"), response: null }) as Operation);
const peers = [peer({ b: "1", city: "Kyoto" }), peer({ a: "1", b: "2", city: '"New York"', d: "4" })];
const chosen = (own: Operation[], named: string[], linesMax: number) => chooseKeys(peers, own, named, linesMax).map((k) => k.key);

test("the stage shows the keys that the user has used last, or else the first one", () => {
  expect(chosen([], [], 2)).toEqual(["a"]);
  expect(chosen(used("a", "d", "b", "pending"), [], 2)).toEqual(["b", "d"]);
  expect(chosen(used("a", "d", "b"), [], 1)).toEqual(["b"]);
});

test("a value that a lesson names is shown, even on a small stage", () => {
  expect(chosen(used("a"), ["New York"], 1)).toEqual(["city"]);
  expect(chosen(used("a"), ["4", "Kyoto"], 1)).toEqual(["city", "d"]);
});

test("a store is only said to lack a key if the page knows that", () => {
  const [a, b, , d] = peers[1].keys;
  expect([a, b, d].map((key) => valueAt(peers[0], key))).toEqual([null, "1", null]);
  expect([a, b, d].map((key) => valueAt(peer({ b: "1" }, 5000), key))).toEqual([null, "1", undefined]);
});

test("a put is only in the log if it is not applied, and has another value than the store", () => {
  const entries = ["Kyoto", "Oslo"].map((value, at) => ({ index: at + 1, puts: [{ key: "city", value }] }) as unknown as Entry);
  const logged = (pairs: Record<string, string>, applied: number) =>
    putOnlyInLog({ ...peer(pairs), entries, applied }, peers[0].keys[1])?.value;
  expect([logged({}, 0), logged({ city: "Kyoto" }, 1)]).toEqual(["Oslo", "Oslo"]);
  expect([logged({ city: "Oslo" }, 1), logged({ city: "Oslo" }, 2)]).toEqual([undefined, undefined]);
});
