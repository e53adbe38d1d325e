import { expect, test } from "vitest";
import { msg, say, t } from "./text";
import { inJson, inSentence, inXml } from "./userText";

test("a value that sets a direction is isolated in its sentence", () => {
  expect(t("Note from the sender: “{note}”", { note: "a\u202eb" })).toBe("Note from the sender: “\u2068a\u202eb\u2069”");
  expect(say(msg("{outer}!", { outer: msg("{inner}?", { inner: "\u202e" }) }))).toBe("\u2068\u202e\u2069?!");
});

test.each([
  ["sets no direction", "Kyoto שלום 京都", "Kyoto שלום 京都"],
  ["ends an isolate that it has not begun", "\u2069\u202ea", "\u2068\u202ea\u2069"],
  ["leaves its own isolates open", "\u2067\u2066a\u2069", "\u2068\u2067\u2066a\u2069\u2069\u2069"],
  ["begins a new paragraph", "a\u2029\u202eb", "\u2068a\u2069\u2029\u2068\u202eb\u2069"],
])("a value that %s changes nothing after it", (_, value, isolated) => {
  expect(inSentence(value)).toBe(isolated);
});

test("XML keeps only the characters that it allows", () => {
  expect(inXml("<a>\0\x1b\ufffe\uffff\ud83d</a>")).toBe(`<a>${"\ufffd".repeat(5)}</a>`);
  expect(inXml("<a>\t\n京🙂</a>")).toBe("<a>\t\n京🙂</a>");
});

test("JSON shows every character, and keeps its value", () => {
  const value = { note: "é\x9b\u202e\u{e0041}" };
  const text = inJson(JSON.stringify(value));
  expect(text).toBe(String.raw`{"note":"é\u009b\u202e\udb40\udc41"}`);
  expect(JSON.parse(text)).toEqual(value);
});
