import { expect, test } from "vitest";
import { rankEntries, type Entry } from "./rankEntries";

const entry = (name: string, detail: string, more: Partial<Entry> = {}): Entry => ({ name, detail, place: "", refusal: "", ...more });
const ofStore = (name: string, place: string, refusal = "") =>
  entry(name, "", { place, refusal, role: place === "S1" ? "leader" : "follower" });
const entries = [
  entry("Try both", "Continue two copies of this run side by side, and compare them"),
  entry("Crash before the next sync", "a crash that loses what the crash interrupts"),
  entry("磁盘变慢", "每次同步需要更长时间"),
  entry("Pre-vote", ""),
  entry("Check linearizability", ""),
  ofStore("Crash", "S2"),
  ofStore("Promote to voter", "S2", "it is a voter"),
  ofStore("Crash", "S1"),
  ofStore("Promote to voter", "S1"),
];

test.each([
  ["How do I compare two runs?", "Try both "],
  ["compar", "Try both "],
  ["conpare", "Try both "],
  ["ＴＲＹ　ＢＯＴＨ", "Try both "],
  ["磁盘", "磁盘变慢 "],
  ["crash", "Crash S2"],
  ["crash s1", "Crash S1"],
  ["S1 crash", "Crash S1"],
  ["crash the leader", "Crash S1"],
  ["prevote", "Pre-vote "],
  ["linearizable", "Check linearizability "],
  ["promote", "Promote to voter S1"],
  ["promote S2", "Promote to voter S2"],
])("%s finds %s first", (query, first) => {
  expect(rankEntries(entries, query).map(({ name, place }) => `${name} ${place}`)[0]).toBe(first);
});

test("an action is listed for one store only", () => {
  expect(rankEntries(entries, "crash").filter(({ name }) => name === "Crash")).toHaveLength(1);
});

test.each(["", "?!", "the", "(.*", "qqqq"])("%j finds nothing", (query) => {
  expect(rankEntries(entries, query)).toEqual([]);
});
