/** All labels and arrows of one instant, with their places. */
import { t, tc } from "../../../i18n";
import type { Reaction } from "../../../model/eventLog/reaction";
import type { Recent } from "../../../model/eventLog/recent";
import type { LostMessage, Message } from "../../../model/state/state";
import { shortStoreName, storeName } from "../../../model/words/describe";
import { joinClauses, joinFacts, withDetail } from "../../../model/words/format";
import { labelEffects } from "../../../model/words/labels/effectLabels";
import { labelText, lineText, plain, type Wordings } from "../../../model/words/labels/label";
import { labelMessage } from "../../../model/words/labels/messageLabels";
import { LossReason } from "../../../pb/sessionpb/v1/event_pb";
import { LabelPlacer, type PlacedLabel } from "./labels/placeLabels";
import { overlaps, pointOnCurve, type Box, type Curve, type Point } from "./layout/geometry";
import { boxAround, centreOf, cheapest, clamp, distanceTo } from "./layout/space";
import type { Layout } from "./layout/stageLayout";
import type { HeldMessageLayout } from "./messages/heldMessageLayout";
import { colourOf, isHeldByUser, type MessageLabel } from "./messages/labelledMessages";
import type { StageGeometry } from "./stageGeometry";
import type { StoreLabel } from "./stores/storeLabels";

export interface Arrow {
  readonly message: Message;
  readonly curve: Curve;
  /** last: that of the last step. */
  readonly kind: "flying" | "last";
  readonly colour: string;
  /** The part of the curve after which the message was lost; undefined if it was not. */
  readonly lostAt?: number;
}

export interface StageLabels {
  readonly arrows: readonly Arrow[];
  /** Of the last step's message, or of a change of the network. */
  readonly step?: PlacedLabel;
  readonly ofStores: readonly (PlacedLabel & { readonly content: StoreLabel; readonly key: string })[];
  /** By id. */
  readonly ofMessages: ReadonlyMap<number, PlacedLabel>;
  /** How many more messages are held on a link than drawn. */
  readonly ofQueues: readonly PlacedLabel[];
}

export interface WantedLabels {
  readonly stores: readonly StoreLabel[];
  /** share: how far the message has come. */
  readonly messages: readonly (MessageLabel & { readonly share: number })[];
  readonly queues: HeldMessageLayout["more"];
  readonly recent: Recent;
  readonly hasValues: boolean;
  /** The stores that the client has a line to. */
  readonly clientStores: readonly number[];
  /** The stores that have the mark of a violation on their left. */
  readonly violatingStores?: readonly number[];
}

/** Nearer to a store, its links are too close together to tell which one a label is on. */
const labelShares = { min: 0.38, max: 0.66 };

export function placeStageLabels(geometry: StageGeometry, wanted: WantedLabels): StageLabels {
  const { layout, placements, curves } = geometry;
  const { recent } = wanted;
  const arrows = listArrows(geometry, wanted);
  const clientCurves = wanted.clientStores.flatMap((storeId) => geometry.clientCurve(storeId) ?? []);
  const placer = new LabelPlacer(layout, wanted.hasValues, [...arrows.map(({ curve }) => curve), ...clientCurves]);
  for (const { x, y } of wanted.violatingStores?.flatMap((storeId) => placements.get(storeId) ?? []) ?? []) {
    placer.keepFree(boxAround({ x: x - layout.edge - shapeSize.width / 2, y }, shapeSize));
  }
  const placeStores = (isNeeded: boolean): StageLabels["ofStores"] =>
    wanted.stores.flatMap((content, at) => {
      const store = placements.get(content.storeId);
      const placed = store && content.isNeeded === isNeeded && placer.besideStore(store, content.wordings, content.look, isNeeded);
      const alikeBefore = wanted.stores.slice(0, at).filter(({ storeId, kind }) => storeId === content.storeId && kind === content.kind);
      return placed ? { ...placed, content, key: `${content.storeId} ${content.kind} ${alikeBefore.length}` } : [];
    });

  const ofMessages = new Map<number, PlacedLabel>();
  const placeMessages = (areHeld: boolean): void => {
    for (const { message, wordings, share } of wanted.messages) {
      if (isHeldByUser(message) !== areHeld) continue;
      const curve = curves.between(message.from, message.to);
      const reach = message.willBeLost ? (boundaryShare(curve, layout) ?? 1) : 1;
      const placed = placer.onCurve(curve, reach * clamp(share, labelShares.min, labelShares.max), wordings, "message", areHeld);
      if (placed) ofMessages.set(message.id, placed);
    }
  };

  // What the user holds must not make way for anything.
  placeMessages(true);
  const last = recent.steps.at(0);
  const lastArrow = arrows.find(({ kind }) => kind === "last");
  let step: PlacedLabel | undefined;
  if (lastArrow?.lostAt) placer.keepFree(boxAround(pointOnCurve(lastArrow.curve, lastArrow.lostAt), shapeSize));
  if (last && lastArrow) step = placer.onCurve(lastArrow.curve, (lastArrow.lostAt ?? 1) / 2, labelStep(last, recent), "step");
  else if (last?.storeId === 0 && last.effects.length > 0) step = placer.aboutNetwork(labelEffects(last), "effect");
  const needed = placeStores(true);
  const ofQueues = wanted.queues.flatMap(({ behind, count }) => {
    const wordings = plain(t("{more} more held", { more: count }));
    return placer.onCurve(curves.between(behind.from, behind.to), 0, wordings, "plain") ?? [];
  });
  placeMessages(false);
  return { arrows, step, ofMessages, ofQueues, ofStores: [...needed, ...placeStores(false)] };
}

/** The room that the stores, the client and the placed labels take. */
export function listBoxes({ placements, client }: Layout, { step, ofStores, ofMessages, ofQueues }: StageLabels): Box[] {
  const labels = [step ?? [], ofStores, [...ofMessages.values()], ofQueues].flat();
  return [...placements.flatMap(({ circle, values }) => [circle, values]), ...(client ? [client] : []), ...labels.map(({ box }) => box)];
}

/** The room that a shape needs, with the area around it that reacts to the pointer. */
const shapeSize = { width: 16, height: 16 };
/** If labels cover all of a short link, a shape stands this far above or below it. */
const shapeOffsets = [0, 22, -22, 44, -44];
const shapeShares = Array.from({ length: 21 }, (_, at) => at / 20);

/** Where a message stands because of the labels: in its own, or as a shape beside another. Undefined: where it is on its curve. */
export function placeMessage({ ofMessages, step }: StageLabels, id: number, curve: Curve, share: () => number): Point | undefined {
  const own = ofMessages.get(id);
  if (own) return centreOf(own.box);
  const labels = [...ofMessages.values(), ...(step ? [step] : [])];
  if (labels.length === 0) return undefined;
  const isFree = (point: Point): boolean => !labels.some(({ box }) => overlaps(box, boxAround(point, shapeSize)));
  const actual = pointOnCurve(curve, share());
  if (isFree(actual)) return undefined;
  const onCurve = shapeShares.map((t) => pointOnCurve(curve, t));
  for (const offset of shapeOffsets) {
    const places = onCurve.map(({ x, y }) => ({ x, y: y + offset }));
    const free = cheapest(places, ({ x, y }) => Math.hypot(x - actual.x, y - actual.y), isFree);
    if (free) return free;
  }
  return undefined;
}

/** At most one for each direction of a link. */
function listArrows({ curves, placements, layout }: StageGeometry, { recent, messages }: WantedLabels): Arrow[] {
  const arrows = new Map<Curve, Arrow>();
  const add = (kind: Arrow["kind"], { message, lost }: Pick<Reaction, "message" | "lost">): void => {
    if (!message || !placements.has(message.from) || !placements.has(message.to)) return;
    const curve = curves.between(message.from, message.to);
    if (!arrows.has(curve))
      arrows.set(curve, { message, curve, kind, colour: lost ? "bad" : colourOf(message), lostAt: lost && lossShare(lost, curve, layout) });
  };
  for (const step of recent.steps.slice(0, 1)) add("last", step);
  for (const content of messages) add("flying", content);
  return [...arrows.values()].reverse();
}

/** Where a curve leaves its side of a partition; undefined if it does not. */
function boundaryShare(curve: Curve, { cells }: Layout): number | undefined {
  const side = cells.find((cell) => distanceTo(cell, curve.from) === 0);
  return side && shapeShares.find((t) => distanceTo(side, pointOnCurve(curve, t)) > 0);
}

/** The parts of its link that a lost message has passed. */
const lossShares = { atReceiver: 0.88, onTheWay: 0.7 };

function lossShare({ reason }: LostMessage, curve: Curve, layout: Layout): number {
  if (reason === LossReason.STORE_DOWN || reason === LossReason.REFUSED) return lossShares.atReceiver;
  return (reason === LossReason.CUT ? boundaryShare(curve, layout) : undefined) ?? lossShares.onTheWay;
}

function labelStep({ message, lost, before }: Reaction, { refusals }: Recent): Wordings {
  if (!message) return [];
  const wordings = labelMessage(before, message, refusals.get(message.id));
  if (!lost) return wordings;
  const short = [lost.reason === LossReason.REFUSED ? describeLoss(lost) : tc("a message", "lost")];
  return [...wordings.slice(0, 2).map((label) => [...label, [describeLoss(lost)]]), ...wordings.map((label) => [...label, short]), [short]];
}

function describeLoss({ reason, message }: LostMessage): string {
  if (reason === LossReason.STORE_DOWN) return t("lost: {store} is down", { store: storeName(message.to) });
  if (reason === LossReason.REFUSED) return t("{store} discards it", { store: shortStoreName(message.to) });
  return reason === LossReason.CUT ? t("lost: link is cut") : tc("a message", "lost");
}

/** The last step for screen readers; "" if the stage shows none. */
export function describeLastStep(recent: Recent): string {
  const clauses = recent.steps.toReversed().flatMap((step) => {
    const { message, storeId } = step;
    const told = message && t("{sender} to {receiver}", { sender: storeName(message.from), receiver: storeName(message.to) });
    const effects = joinFacts(labelEffects(step).at(0)?.map(lineText) ?? []);
    return [
      told && withDetail(told, labelText(labelStep(step, recent)[0])),
      effects && storeId > 0 ? withDetail(storeName(storeId), effects) : effects,
    ];
  });
  const all = joinClauses(clauses);
  return all && t("Last step: {facts}", { facts: all });
}
