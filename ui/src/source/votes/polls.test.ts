import { expect, test } from "vitest";
import { inParts, pollsWithVotes, readCopy, withChanges, type CopySection } from "./polls";
import { votesCsv } from "./votesTable";

function poll(name: string, asked: number, devices: number, fields: object = {}): CopySection {
  const question = { id: name, answers: 2, open: true, results: [], voters: [], ...fields };
  const ballots = Array.from({ length: devices }, (_, n) => [`0 ${String(n).padStart(32, "0")}`, "2 1799166298516291762"] as const);
  return { name, entries: { poll: JSON.stringify({ question, asked, changed: asked + 1 }), ...Object.fromEntries(ballots) } };
}

const rows = (copy: readonly CopySection[]): string[] => votesCsv(copy).split("\r\n").slice(1, -1);

test("a change adds to its section", () => {
  const before: CopySection[] = [{ name: "first", entries: { a: "1", b: "1" } }];
  expect(withChanges(before, [{ name: "first", entries: { b: "2" } }])).toEqual([{ name: "first", entries: { a: "1", b: "2" } }]);
});

test("a large copy is divided into small parts that have all votes, with the class and its present question first", () => {
  const copy = [poll("old", 10, 30_000), poll("present", 30, 20_000), poll("other", 20, 5), { name: "class", entries: { rules: "{}" } }];
  const parts = inParts(copy);
  expect(parts[0].slice(0, 2).map(({ name }) => name)).toEqual(["class", "present"]);
  for (const part of parts) expect(JSON.stringify(part).length).toBeLessThan(2 ** 19);
  expect(rows(parts.reduce(withChanges, []))).toEqual(rows(copy));
  expect(inParts([])).toEqual([[]]);
});

test("a question that the room has forgotten and asks again keeps its earlier votes", () => {
  const copy = withChanges([poll("q", 10, 3)], [poll("q", 50, 1)]);
  expect(rows(copy).filter((row) => row.includes("Answer 2"))).toEqual(["1,,q,Answer 2,3,,3,,,", "2,,q,Answer 2,1,,1,,,"]);
  expect(inParts(copy)).toEqual([[poll("q", 50, 1)]]);
});

const lesson = { title: "", text: "How do the others notice?", answers: ["x", "y", "z"] };

test.each<[string, object, string]>([
  ["a lesson's question", { lesson, order: [2, 0, 1] }, "Az0 Bx0 Cy1"],
  ["one that 0.4 has stored", { lesson }, "x0 y1 z0"],
  ["one with a damaged order", { lesson, order: [0, 0, 7] }, "x0 y1 z0"],
  ["a typed question", { own: { text: "?", answers: lesson.answers } }, "Ax0 By1 Cz0"],
  ["a question about stores", { own: { text: "?", answers: [] } }, "S10 S21 S30"],
])("the table has the letters and the order that the class saw, for %s", (_, fields, expected) => {
  const cells = rows([poll("q", 1, 1, { answers: 3, ...fields })]).map((row) => row.split(","));
  expect(cells.map((row) => row[9] + row[3] + row[4]).join(" ")).toBe(expected);
});

test("damaged sections of a file are skipped", () => {
  const damaged = [
    null,
    { name: "no entries" },
    { name: "a number", entries: { poll: 1 } },
    { name: "no JSON", entries: { poll: "{", "0 a": "1 1" } },
    poll("too many answers", 1, 1, { answers: 1e9 }),
    poll("no results", 1, 1, { results: null }),
    poll("no texts", 1, 1, { lesson: { title: "a" } }),
  ];
  expect(pollsWithVotes(readCopy([...damaged, poll("good", 1, 1)])).map(({ question }) => question.id)).toEqual(["good"]);
  expect(readCopy("text")).toEqual([]);
});
