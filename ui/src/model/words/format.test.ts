import { expect, onTestFinished, test } from "vitest";
import { cutText, encodeText, formatBytes } from "../state/bytes";
import { nameStores, shortStoreName } from "./describe/names";
import { formatAge } from "./format";
import type { Store } from "../state/state";

test("a text is cut between characters", () => {
  expect([0, 1, 2, 3, 4, 5].map((length) => cutText("京😀都", length))).toEqual(["", "京", "京", "京😀", "京😀都", "京😀都"]);
  expect(formatBytes(encodeText("a😀😀😀"), 4)).toBe('"a😀"…');
});

test("a long value that an event has cut inside a character is still text", () => {
  expect(formatBytes(encodeText("京".repeat(400)).subarray(0, 1024), 3)).toBe('"京京京"…');
  expect(formatBytes(encodeText(`a${"😀".repeat(400)}`).subarray(0, 1024), 3)).toBe('"a😀"…');
});

test("half a character that would be shown is not hidden", () => {
  expect(formatBytes(encodeText("a京").subarray(0, 3))).toBe("$'a\\xe4\\xba'");
  expect(formatBytes(encodeText("a京").subarray(0, 3), 2)).toBe("$'a\\xe4'…");
});

test("a short name begins with a whole character", () => {
  onTestFinished(() => void nameStores([]));
  nameStores([{ id: 1, name: `${"😀".repeat(9)}a` } as Store]);
  expect(shortStoreName(1)).toBe(`…${"😀".repeat(7)}a`);
});

test("an age has the unit that suits it", () => {
  expect([0.83, 12.4, 300, 5 * 3600, 12 * 86_400].map((seconds) => formatAge(seconds * 1e6))).toEqual([
    "0.8 s",
    "12 s",
    "5 min",
    "5 h",
    "12 days",
  ]);
});

test("a text with both kinds of straight quotes needs no escapes", () => {
  expect(formatBytes(encodeText(`O'Brien "x"`))).toBe(`“O'Brien "x"”`);
});
