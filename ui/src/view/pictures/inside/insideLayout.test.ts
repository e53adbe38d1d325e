import { expect, test } from "vitest";
import type { InsideModel } from "../../../model/inside/insideModel";
import { partNames } from "../../../model/inside/parts";
import { plainRow, spans, type Row } from "../../../model/inside/rows";
import type { Status } from "../../../model/inside/status";
import type { Box } from "../stage/layout/geometry";
import { layoutInside, zoomFor, type InsideLayout } from "./insideLayout";
import { fitRows } from "./rowLayout";
import { pointAt } from "./track";

const measure = (text: string): number => text.length * 6.5;
const long = "🗝️x".repeat(40);
const crowded: readonly Row[] = [
  plainRow("a sentence that needs several lines in term 12345, with a break\nin it"),
  { spans: spans`${{ kind: "code", text: `put ${long}` }} ${{ kind: "value", text: long, value: long }} waits`, role: "leader" },
];
const status: Status = {
  at: "inputs",
  sentence: "S1 waits for other stores to confirm entry 12345.",
  picture: [
    { kind: "icon", name: "hourglass" },
    ...Array.from({ length: 9 }, (_, at) => ({ kind: "voter", storeId: at + 1, agrees: false }) as const),
  ],
};

function layoutOf(each: readonly Row[], width: number, height: number): InsideLayout {
  const rows = Object.fromEntries(partNames.map((name) => [name, name === "advance" ? [] : each])) as InsideModel["rows"];
  const model: InsideModel = {
    storeId: 1,
    seq: 1,
    timeMicros: 0,
    role: "leader",
    missing: null,
    rows,
    batch: null,
    now: status,
    waiting: status,
  };
  return layoutInside(model, status, width, height, measure);
}

const overlap = (a: Box, b: Box): boolean => a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

test.each([
  [350, 440],
  [500, 300],
  [615, 248],
  [826, 250],
  [1600, 900],
])("in %d by %d, everything is in view and nothing overlaps", (width, height) => {
  const { parts, picture, track } = layoutOf(crowded, width, height);
  const boxes = parts.flatMap((part) => (part.rows.length > 0 ? [part.label, part.contents] : [part.label]));
  expect(boxes).toHaveLength(17);
  expect(boxes.filter((b) => b.x < 0 || b.y < 0 || b.x + b.width > width || b.y + b.height > height)).toEqual([]);
  for (const box of boxes) expect(boxes.filter((other) => overlap(box, other))).toEqual([box]);
  expect(picture).toHaveLength(10);
  // The track leads through the parts in the order of the loop.
  expect(parts.toSorted((a, b) => a.entrance - b.entrance).map((part) => part.name)).toEqual(partNames);
  for (const { label, entrance } of parts) expect(overlap(label, { ...pointAt(track, entrance + 0.005), width: 0, height: 0 })).toBe(true);
});

test.each([
  [990, 400, 768],
  [1240, 380, 720],
  [1860, 570, 1080],
])("%d by %d px have room for text of 1/40 of %d px", (width, height, screen) => {
  expect(zoomFor(width, height, screen / 480)).toBeGreaterThanOrEqual(screen / 480);
});

test("parts keep their places when they hold less than before", () => {
  const [full, empty] = [crowded, []].map((rows) => layoutOf(rows, 850, 300).parts.map((p) => p.label));
  expect(empty).toEqual(full);
});

test("with less and less room, optional rows go, rows become brief, and an ellipsis stands for the rest", () => {
  const rows = [{ ...plainRow("a"), isOptional: true }, { ...plainRow("b\nc"), brief: spans`B` }, plainRow("d")];
  const shown = [72, 54, 36, 18].map((height) =>
    fitRows(rows, 100, height, measure)
      .flatMap((row) => row.spans.map((s) => s.text))
      .join(""),
  );
  expect(shown).toEqual(["abcd", "bcd", "Bd", "B…"]);
});

test("Chinese text breaks between characters, loses none, and begins no line with punctuation", () => {
  const text = "等待中的回调随进程一起消失，永远不会被调用（任期 3）；客户端已放弃，发给 S2、S3 的心跳：已发出";
  const lines = fitRows([plainRow(text)], 110, 300, measure)[0].spans.map((s) => s.text);
  expect(lines.length).toBeGreaterThan(2);
  expect(lines.join("").replaceAll(" ", "")).toBe(text.replaceAll(" ", ""));
  for (const line of lines) expect(line).not.toMatch(/^[，：；、）]|\p{sc=Han} \p{sc=Han}/u);
});
