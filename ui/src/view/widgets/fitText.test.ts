import { expect, test } from "vitest";
import { fitText, wrapText } from "./fitText";

test("text is cut by its width, and never within a character", () => {
  expect(["Kyoto", "Alexander", "京都京都", "😀😀😀😀", "Ko\u0308ln1"].map((text) => fitText(text, 5))).toEqual([
    "Kyoto",
    "Alex…",
    "京都…",
    "😀😀…",
    "Ko\u0308ln1",
  ]);
});

test("text is wrapped at spaces, and within words that are too long", () => {
  expect(wrapText("the store is down; nothing changed", 18, 3)).toEqual(["the store is down;", "nothing changed"]);
  expect(wrapText(`put a ${"x".repeat(99)}`, 20, 2)).toEqual([`put a ${"x".repeat(14)}`, `${"x".repeat(19)}…`]);
  expect(wrapText("installs the snapshot", 10, Infinity)).toEqual(["installs", "the", "snapshot"]);
  expect(wrapText("", 20, 2)).toEqual([]);
});

test("Chinese is wrapped between characters, but punctuation stays with its text, and Latin words stay whole", () => {
  expect(wrapText("节点已宕机，没有改动", 10, 3)).toEqual(["节点已宕", "机，没有改", "动"]);
  expect(wrapText("等待响应（已重试）", 10, 3)).toEqual(["等待响应", "（已重试）"]);
  expect(wrapText("正在等待新的 Leader 当选", 16, 3)).toEqual(["正在等待新的", "Leader 当选"]);
  expect(wrapText("S1 认为多数派都已确认", 12, 3)).toEqual(["S1 认为多数", "派都已确认"]);
});

test("measured widths decide where text is cut and wrapped", () => {
  const widthOf = (text: string): number => [...text].reduce((sum, character) => sum + (character === "W" ? 10 : 2), 0);
  expect(["iiiiiiii", "WWW"].map((text) => fitText(text, 22, widthOf))).toEqual(["iiiiiiii", "WW…"]);
  expect(wrapText("iii iii WW", 22, Infinity, widthOf)).toEqual(["iii iii", "WW"]);
  expect(wrapText("WW", 5, Infinity, widthOf)).toEqual(["W", "W"]);
});
