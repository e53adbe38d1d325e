import { expect, test } from "vitest";
import { meantName } from "./lessonAddress";

test.each([
  ["12-figure-8.", "12-figure-8"],
  ["12-fig%20ure-8)", "12-figure-8"],
  ["12-figure-8%3Futm_source%3Dchat", "12-figure-8"],
  ["12-Figure-8.md", "12-figure-8"],
  ["Week%25203%2520(draft", "Week%203%20(draft)"],
  ["%E7%AC%AC%E4%B8%80%E8%AF%BE%E3%80%82", "%E7%AC%AC%E4%B8%80%E8%AF%BE"],
  ["a-b", "a-b"],
  ["a-b.", "a-b."],
  ["12-figure-9", "12-figure-9"],
  ["", ""],
])("a link to %s opens %s", (name, meant) => {
  expect(meantName(name, ["12-figure-8", "Week%203%20(draft)", "%E7%AC%AC%E4%B8%80%E8%AF%BE", "a-b", "ab", "!"])).toBe(meant);
});
