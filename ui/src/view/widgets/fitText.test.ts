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
  expect(wrapText("", 20, 2)).toEqual([]);
});
