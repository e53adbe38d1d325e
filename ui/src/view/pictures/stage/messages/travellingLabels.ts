/** While a run plays, a label travels with its message, and nothing is placed. */
import type { Message } from "../../../../model/state/state";
import { HoldReason } from "../../../../pb/sessionpb/v1/event_pb";
import { typeset, type TypesetLabel } from "../labels/typeset";
import { pointOnCurve, type Curve, type Point } from "../layout/geometry";
import type { MessageLabel } from "./labelledMessages";

/** Nobody can read a label that passes faster. */
const readingMillisMin = 180;
/** A wider label would hardly move between two stores. */
const linkShareMax = 0.8;
/** The largest part of its curve that a label leaves out at each end. */
const insetMax = 0.35;

/** speedPpm: 0 if the speed is not known. */
export function isSlow({ sentMicros, dueMicros, holdReason }: Message, speedPpm: number): boolean {
  return holdReason === HoldReason.UNSPECIFIED && (dueMicros - sentMicros) * 1000 >= readingMillisMin * speedPpm;
}

/** Where a message is after a share of its way. With a label, it travels only as far as that stays between the stores. */
export function pointOnWay(curve: Curve, share: number, label: TypesetLabel | undefined): Point {
  if (!label) return pointOnCurve(curve, share);
  const radians = (pointOnCurve(curve, 0.5).degrees * Math.PI) / 180;
  const along = Math.min(label.width / Math.abs(Math.cos(radians)), (2 * label.height) / Math.abs(Math.sin(radians)));
  const inset = Math.min(insetMax, along / 2 / curve.length);
  return pointOnCurve(curve, inset + share * (1 - 2 * inset));
}

/** A message keeps the label that it has in `before`, which would otherwise change on its way. Returns that map if nothing is new. */
export function travellingLabels(
  labels: readonly MessageLabel[],
  before: ReadonlyMap<number, TypesetLabel>,
  fontSize: number,
  lengthOf: (message: Message) => number,
): ReadonlyMap<number, TypesetLabel> {
  if (labels.length === before.size && labels.every(({ message }) => before.has(message.id))) return before;
  const labelOf = ({ message, wordings }: MessageLabel): TypesetLabel => {
    const sets = wordings.filter((label) => label.length === 1).map((label) => typeset(label, "message", fontSize));
    return sets.find(({ width }) => width <= linkShareMax * lengthOf(message)) ?? sets.at(-1)!;
  };
  return new Map(labels.map((label) => [label.message.id, before.get(label.message.id) ?? labelOf(label)]));
}
