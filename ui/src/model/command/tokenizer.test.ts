import { isDeepStrictEqual } from "node:util";
import { describe, expect, test } from "vitest";
import { encodeText, formatBytes } from "../state/bytes";
import type { CommandLimits } from "./limits";
import { parseCommand } from "./parseCommand";

const limits: CommandLimits = {
  storeIds: [1], regionIds: [1], regionSelected: 1, storesMax: 1, keyBytesMax: 4096, valueBytesMax: 4096, requestsMax: 16, clientsMax: 0,
};

/** The value that a typed command stores, or the reason why it is refused. */
function storedBy(line: string): Uint8Array | string {
  const parsed = parseCommand(line, limits);
  if (parsed.kind === "invalid") return parsed.sentence;
  const request = parsed.kind === "propose" ? parsed.request.requests[0].request : undefined;
  return request?.case === "put" ? request.value.value : `not a put: ${line}`;
}

describe("what is typed is stored", () => {
  test.each([
    [String.raw`"C:\new dir"`, String.raw`C:\new dir`],
    [String.raw`C:\new\table`, String.raw`C:\new\table`],
    [String.raw`'\\server\share'`, String.raw`\\server\share`],
    [String.raw`"ends with \"`, "ends with \\"],
    ["a=b", "a=b"],
    ["=", "="],
    ["https://x.org/?q=1&r='2'", "https://x.org/?q=1&r='2'"],
    ["it's", "it's"],
    [`'say "hi"'`, `say "hi"`],
    [`"it's"`, "it's"],
    [`{"a":1}`, `{"a":1}`],
    [`""`, ""],
    [`"  both ends  "`, "  both ends  "],
    ['"a;b"', "a;b"],
    ['"if"', "if"],
    ['"--log"', "--log"],
    ['"two\ttabs\t"', "two\ttabs\t"],
    ["京都🗼", "京都🗼"],
    ["0xff", "0xff"],
    ["$HOME", "$HOME"],
    [String.raw`$'two\nlines\tand \'quotes\' \\ \xe4\xba\xac'`, "two\nlines\tand 'quotes' \\ 京"],
  ])("put k %s", (typed, stored) => expect(storedBy(`put k ${typed}`)).toEqual(encodeText(stored)));

  test("bytes that are no text", () => expect(storedBy(String.raw`put k $'\xff\x00a'`)).toEqual(Uint8Array.of(0xff, 0, 97)));

  test("conditions and later commands do not change the value", () => {
    expect(storedBy("put k a=b if k=c")).toEqual(encodeText("a=b"));
    expect(storedBy('put k "a=b" if k="c d"')).toEqual(encodeText("a=b"));
    expect(storedBy("put k a=b; put l c")).toEqual(encodeText("a=b"));
  });

  test.each([
    [`"a"b`, `A space must follow the closing ". To store a ", use the other kind of quotes around it`],
    [`$'a`, "The closing ' is missing"],
    [String.raw`$'a\'`, "The closing ' is missing"],
    [String.raw`$'\q'`, String.raw`Between $' and ', a backslash begins one of \n, \t, \r, \\, \' and \xff, not \q`],
    [String.raw`$'\xf'`, String.raw`Between $' and ', a backslash begins one of \n, \t, \r, \\, \' and \xff, not \x`],
  ])("put k %s is refused", (typed, sentence) => expect(storedBy(`put k ${typed}`)).toBe(sentence));
});

test("a value that is shown can be typed back", () => {
  let state = 1;
  const draw = (below: number) => {
    state = (state * 48271) % 2147483647;
    return state % below;
  };
  const parts = ["a", "1", " ", "\\", "'", '"', "=", ";", "$", "-", "--", "if", "\n", "\t", "\u0000", "\u00a0", "\u200b", "\ufeff", "é", "京", "👩‍👧", "\\n", "\\x41", "x"];
  for (let i = 0; i < 5000; i++) {
    const text = Array.from({ length: draw(7) }, () => parts[draw(parts.length)]).join("");
    const bytes = i % 4 === 0 ? Uint8Array.from({ length: draw(9) }, () => draw(256)) : encodeText(text);
    const shown = formatBytes(bytes);
    for (const stored of [storedBy(`put k ${shown}`), storedBy(`put k ${shown} if k = ${shown}`)]) {
      // Ten thousand calls of expect would take most of the time.
      if (!isDeepStrictEqual(stored, bytes)) expect(stored, shown).toEqual(bytes);
    }
  }
});

test("a value that is cut cannot be typed back by mistake", () => {
  for (const long of ["x".repeat(300), "x y".repeat(100), "x\n".repeat(200)]) {
    expect(storedBy(`put k ${formatBytes(encodeText(long))}`)).toMatch(/^A space must follow/);
  }
});
