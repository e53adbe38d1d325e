import { expect, test } from "vitest";
import type { InsideModel } from "../../model/inside/insideModel";
import { partNames } from "../../model/inside/parts";
import { plainRow, spans, type Row } from "../../model/inside/rows";
import { layoutInside, lineHeight } from "./insideLayout";

const measure = (text: string): number => text.length * 7.5;
const long = "🗝️x".repeat(40);
const crowded: readonly Row[] = [
  plainRow("a sentence that needs several lines in term 12345, with a break\nin it"),
  { spans: spans`${{ kind: "code", text: `put ${long}` }} ${{ kind: "value", text: long, value: long }} waits`, card: "active" },
];

function modelOf(rows: readonly Row[]): InsideModel {
  const all = Object.fromEntries(partNames.map((name) => [name, rows])) as InsideModel["rows"];
  return { storeId: 1, seq: 1, timeMicros: 0, role: "leader", missing: null, rows: all, active: [], isProposing: false };
}

test.each([300, 390, 500, 850, 1600])("at a width of %d px, all text is inside its part, and no parts overlap", (width) => {
  const { parts, arrows, height } = layoutInside(modelOf(crowded), width, 300, measure);
  expect(arrows.length).toBeGreaterThanOrEqual(6);
  for (const part of parts) {
    expect([part.x + part.width <= width, part.y + part.height <= height]).toEqual([true, true]);
    const outside = part.rows.flatMap((row) => row.spans).filter((s) => s.x + s.width > part.width || s.y + lineHeight > part.height);
    expect(outside).toEqual([]);
    const overlapping = parts.filter(
      (p) => p.x < part.x + part.width && part.x < p.x + p.width && p.y < part.y + part.height && part.y < p.y + p.height,
    );
    expect(overlapping).toEqual([part]);
  }
});

test("parts keep their places when they hold less than before", () => {
  const full = layoutInside(modelOf(crowded), 850, 300, measure);
  const empty = layoutInside(modelOf([plainRow("idle")]), 850, 300, measure, full.needed);
  expect(empty.parts.map((p) => [p.y, p.height])).toEqual(full.parts.map((p) => [p.y, p.height]));
});

test("Chinese text breaks between characters, loses none, and begins no line with punctuation", () => {
  const text = "等待中的回调随进程一起消失，永远不会被调用（任期 3）；客户端已放弃，发给 S2、S3 的心跳：已发出";
  const lines = layoutInside(modelOf([plainRow(text)]), 300, 300, measure).parts[0].rows[0].spans.map((s) => s.text);
  expect(lines.length).toBeGreaterThan(2);
  expect(lines.join("").replaceAll(" ", "")).toBe(text.replaceAll(" ", ""));
  for (const line of lines) expect(line).not.toMatch(/^[，：；、）]|\p{sc=Han} \p{sc=Han}/u);
});
