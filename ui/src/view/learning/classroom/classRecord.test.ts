import { expect, test } from "vitest";
import { copyLengthMax, withChanges, withinLimit, type CopySection } from "./classRecord";

test("a change adds to its section, and makes it the newest", () => {
  const before: CopySection[] = [
    { name: "first", entries: { a: "1", b: "1" } },
    { name: "second", entries: { a: "1" } },
  ];
  const after = withChanges(before, [{ name: "first", entries: { b: "2" } }]);
  expect(after).toEqual([before[1], { name: "first", entries: { a: "1", b: "2" } }]);
});

test("a copy that is too large loses its oldest questions, but never the rules", () => {
  const third = "x".repeat(copyLengthMax / 3);
  const copy = ["class", "q1", "q2", "q3"].map((name) => ({ name, entries: { third } }));
  expect(withinLimit(copy).map(({ name }) => name)).toEqual(["class", "q3"]);
});
