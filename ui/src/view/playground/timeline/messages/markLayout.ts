/** Places the diagram's marks for faults, elections and commits, with labels where there is room. */
import { firstIndexWhere } from "../../../../model/collections/binarySearch";
import type { LoggedEvent } from "../../../../model/eventLog/eventLog";
import type { CommitMark, RunSummary } from "../../../../model/eventLog/runSummary";
import { timeSlots, type ChartFrame, type TimeWindow } from "../chart/timeAxis";
import { draftMark, type MarkDraft, type MarkTone } from "./eventMarks";
import { shownIndex } from "../../../../model/words/describe/names";

export interface Mark {
  readonly seq: number;
  readonly x: number;
  readonly tone: MarkTone;
  /** Faults are dashed. */
  readonly dashed: boolean;
  /** The mark's lane; null for all lanes. */
  readonly y: number | null;
  readonly label: string;
  /** null if there is no room for the label. */
  readonly labelX: number | null;
  readonly event: LoggedEvent;
  /** The number of other marks that are drawn as this one. */
  readonly more: number;
}

/** A commit on the lane of the store that knew it first. */
export interface Commit {
  readonly seq: number;
  readonly x: number;
  readonly y: number;
  readonly index: number;
  readonly label: string;
}

/** Changes that every store applies at its own time are marked only once, at the first store. */
function onceKey(event: LoggedEvent): string {
  const body = event.event.body;
  switch (body.case) {
    case "logCompacted":
      return `compacted ${body.value.firstIndex}`;
    case "regionChanged":
      return `changed ${body.value.index}`;
    default:
      return "";
  }
}

/** With more marks than this in the window, those of one slot are drawn as one. */
export const marksMax = 120;

export function layoutMarks(
  run: Pick<RunSummary, "marks" | "elections">,
  regionId: number,
  window: TimeWindow,
  x: (micros: number) => number,
  y: ReadonlyMap<number, number>,
  frame: ChartFrame,
  widthOf: (text: string) => number,
): readonly Mark[] {
  // The label of a mark just before the window may reach into it.
  const before = (window.toMicros - window.fromMicros) * 0.02;
  const found: MarkDraft[] = [];
  const once = new Set<string>();
  for (const list of [run.marks, run.elections]) {
    const first = firstIndexWhere(list, (e) => e.timeMicros >= window.fromMicros - before);
    for (let i = first; i < list.length && list[i].timeMicros <= window.toMicros; i++) {
      const event = list[i];
      if (event.regionId !== regionId && event.regionId !== 0) continue;
      const key = onceKey(event);
      if (key !== "" && once.has(key)) continue;
      once.add(key);
      const mark = draftMark(event);
      if (mark) found.push(mark);
    }
  }
  const groups = found.length > marksMax ? joinMarks(found, timeSlots(frame, window).micros * 2) : found.map((mark) => ({ mark, more: 0 }));
  const labelOf = ({ mark, more }: MarkGroup) => (more > 0 ? `${mark.label} +${more}` : mark.label);
  const taken: [number, number][] = [];
  const labels = new Map<MarkGroup, number>();
  const right = frame.width - frame.right;
  for (const group of [...groups].sort((a, b) => a.mark.rank - b.mark.rank || b.mark.event.seq - a.mark.event.seq)) {
    const width = widthOf(labelOf(group));
    const at = x(group.mark.event.timeMicros);
    if (at < frame.left) continue;
    // To the right of the mark, or to the left at the chart's edge.
    const from = at + 5 + width <= right ? at + 5 : at - 5 - width;
    if (from < frame.left || taken.some(([a, b]) => from < b + 8 && a < from + width + 8)) continue;
    taken.push([from, from + width]);
    labels.set(group, from);
  }
  return groups
    .map((group): Mark => {
      const { event, tone, dashed } = group.mark;
      const at = x(event.timeMicros);
      return {
        seq: event.seq,
        x: at,
        tone,
        dashed,
        y: y.get(event.storeId) ?? null,
        label: labelOf(group),
        labelX: labels.get(group) ?? null,
        event,
        more: group.more,
      };
    })
    .filter((mark) => mark.x >= frame.left)
    .sort((a, b) => a.x - b.x);
}

interface MarkGroup {
  readonly mark: MarkDraft;
  readonly more: number;
}

/** One group for each slot, with its most important mark. */
function joinMarks(marks: readonly MarkDraft[], slotMicros: number): readonly MarkGroup[] {
  const groups = new Map<number, MarkGroup>();
  for (const mark of marks) {
    const slot = Math.floor(mark.event.timeMicros / slotMicros);
    const group = groups.get(slot);
    const isFirst = !group || mark.rank < group.mark.rank;
    groups.set(slot, { mark: isFirst ? mark : group.mark, more: group ? group.more + 1 : 0 });
  }
  return [...groups.values()];
}

const notchWidth = 8;
/** With more commits than this in the window, only those with a label are drawn. */
const notchesMax = 80;

/** Commits that would overlap are drawn as one, with the last index. */
export function layoutCommits(
  commits: readonly CommitMark[],
  regionId: number,
  window: TimeWindow,
  x: (micros: number) => number,
  y: ReadonlyMap<number, number>,
  widthOf: (text: string) => number,
): readonly Commit[] {
  const shown: Commit[] = [];
  let free = -Infinity;
  let last: CommitMark | null = null;
  const draw = (commit: CommitMark) => {
    const lane = y.get(commit.storeId);
    if (lane === undefined) return;
    const at = x(commit.timeMicros);
    const text = String(shownIndex(commit.index));
    const fits = at >= free;
    if (fits) free = at + widthOf(text) + 12;
    shown.push({ seq: commit.seq, x: at, y: lane, index: commit.index, label: fits ? text : "" });
  };
  const first = firstIndexWhere(commits, (c) => c.timeMicros >= window.fromMicros);
  const end = firstIndexWhere(commits, (c) => c.timeMicros > window.toMicros);
  const width = end - first > notchesMax ? 2 * widthOf(String(commits[end - 1].index)) : notchWidth;
  for (let i = first; i < end; i++) {
    const commit = commits[i];
    if (commit.regionId !== regionId) continue;
    if (last && Math.floor(x(commit.timeMicros) / width) > Math.floor(x(last.timeMicros) / width)) draw(last);
    last = commit;
  }
  if (last) draw(last);
  return shown;
}
