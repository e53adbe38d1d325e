import { expect, test } from "vitest";
import { encodeText } from "../../../model/state/bytes";
import { draftOf, editedBytesMax, parseDraft, parsePrefix } from "./typedBytes";

const bytesOf = (value: string | readonly number[]): number[] => [...(typeof value === "string" ? encodeText(value) : value)];

test.each<[string, string | number[]]>([
  ["", ""],
  [" city ", "city"],
  ["城市", "城市"],
  ["New Y", "New Y"],
  ['"New "', "New "],
  ['"New ', "New "],
  ["“New York”", "New York"],
  ["it's; if a=b", "it's; if a=b"],
  [String.raw`C:\x`, String.raw`C:\x`],
  [String.raw`$'a\xff'`, [97, 255]],
  [String.raw`$'a\xff`, [97, 255]],
])("the prefix %s is read as in a command", (typed, want) => {
  expect([...parsePrefix(typed, 16).bytes!]).toEqual(bytesOf(want));
});

test.each([
  [String.raw`$'\xf'`, /a backslash begins one of/],
  ['"a" b', /^Nothing may follow the closing quote\.$/],
  ["x".repeat(17), /^The key is 17 B long; the limit is 16 B\.$/],
  ["x".repeat(99), /^This is longer than the limit of 16 B\.$/],
])("the prefix %s gets a sentence", (typed, sentence) => {
  expect(parsePrefix(typed, 16).mistake).toMatch(sentence);
});

test.each<[string, string | number[], boolean]>([
  ["nothing", "", false],
  ["lines and quotes", ` {"a": "it's"}\n\t$'\\xff' `, false],
  ["what looks like notation", "$'a'", false],
  ["a carriage return", "a\r\nb", true],
  ["a byte order mark", "\ufeffa", true],
  ["an override of direction", "a\u202eb’ c", true],
  ["a character that a line break interrupts", [0xe4, 10, 0xb8, 0xad], true],
  ["every byte, at the largest size", Array.from({ length: editedBytesMax }, (_, i) => i % 256), true],
])("a value with %s is saved as it was loaded", (_, value, isQuoted) => {
  const draft = draftOf(Uint8Array.from(bytesOf(value)));
  expect(draft.isQuoted).toBe(isQuoted);
  expect([...parseDraft(draft, Infinity).bytes!]).toEqual(bytesOf(value));
});

test("a value that could not be loaded again is not saved", () => {
  expect(parseDraft({ text: "x".repeat(2 * editedBytesMax), isQuoted: false }, Infinity).mistake).toBe(
    "The value is 48 KiB long; the limit is 24 KiB.",
  );
});
