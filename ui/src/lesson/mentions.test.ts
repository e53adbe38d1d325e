import { expect, test } from "vitest";
import { linkedWords, linkMentions, writtenBy, type LinkedNode } from "./mentions";
import { nameOf } from "./named";
import { parseBlocks } from "./richText";

const written = ["put city Oslo", '@S1 put city "New York"; put a 1', "put x on", "put y a", "put 城市 京都", "put z York", "put p c++"];
const link = (text: string): LinkedNode[] => linkMentions(parseBlocks(text), written.flatMap(writtenBy));
const textOf = (node: LinkedNode): string =>
  typeof node === "string" ? node : "things" in node ? node.text : node.children.map(textOf).join("");

test.each([
  ["S2 and S4 follow S1's lead.", "S2: S2 | S4: S4 | S1: S1"],
  ["AWS3, S10, S3x, s3 and S0", ""],
  ["Entry 3 comes after entry 1,000.", "Entry 3: entry 3 | entry 1,000: entry 1000"],
  ["entries 3 and 4", "entries 3: entry 3 | 4: entry 4"],
  ["entries 1, 2, and 4 on S1", "entries 1: entry 1 of S1 | 2: entry 2 of S1 | 4: entry 4 of S1 | S1: S1"],
  ["entries 3 to 5", "entries 3: entry 3 | 5: entry 5, entry 4"],
  ["entries 3–99999999", "entries 3: entry 3 | 99999999: entry 99999999"],
  ["entry 3 and 4 stores, a sentry 5", "entry 3: entry 3"],
  ["S5’s own entry 3", "S5: S5 | entry 3: entry 3 of S5"],
  ["S1 is down. S5 writes its own entry 3.", "S1: S1 | S5: S5 | entry 3: entry 3 of S5"],
  ["S1 sends S2 its entry 3.", "S1: S1 | S2: S2 | entry 3: entry 3"],
  ["entry\n3 of S2", "entry 3: entry 3 of S2 | S2: S2"],
  ["entry 3 on S1 and S2", "entry 3: entry 3 | S1: S1 | S2: S2"],
  ["**S5's** entry 3", "S5: S5 | entry 3: entry 3 of S5"],
  ["- entry\n- 3", ""],
  ["Oslo's fjord, not Oslofjord or oslo", "Oslo: value Oslo"],
  ["New York, York and c++.", 'New York: value "New York" | York: value York | c++: value c++'],
  ["Put a copy on 1 disk in term 1.", ""],
  ["Now a = 1, not a = 1.5, and x is on, or `on`.", "1: value 1 | on: value on | on: value on"],
  ["[S1 and Oslo](05-tie.md), ![S2](a.png), `put city Oslo`, www.example.org/S3", ""],
  ["现在S3把Oslo和京都写入entry 3了", "S3: S3 | Oslo: value Oslo | 京都: value 京都 | entry 3: entry 3"],
])("%j names: %s", (text, expected) => {
  const nodes = link(text);
  const found = linkedWords(nodes).map((words) => `${words.text}: ${words.things.map(nameOf).join(", ")}`);
  expect(found.join(" | ")).toBe(expected);
  expect(nodes.map(textOf)).toEqual(parseBlocks(text).map(textOf));
});

test("only a put writes a value, and a command with a mistake writes none", () => {
  expect(["get put a b", 'put a "b', "put a", "delete a"].flatMap(writtenBy)).toEqual([]);
  expect(writtenBy("region 2 PUT a put if b = c")).toEqual([{ key: "a", value: "put" }]);
});

test("a long list, a long text and a long value are only searched within bounds", () => {
  const numbers = Array.from({ length: 300 }, (_, i) => 100 + i).join(",");
  expect(linkedWords(link(`entries 99, ${numbers} are gone`)).map((words) => words.text)).toEqual(["entries 99"]);
  expect(linkedWords(link("See entry 3. ".repeat(50_000))).length).toBeLessThan(400);
  const value = "x".repeat(40_000);
  expect(linkedWords(linkMentions([value], [{ key: "a", value }]))).toEqual([]);
});
