/** The content and the anchor of the stage's tooltip. */
import { t } from "../../../../i18n";
import { messageTypeName, paperRequestNames, describeStore, storeName } from "../../../../model/words/describe";
import { findPeer } from "../../../../model/state/regions";
import type { Selection } from "../../../../model/navigation/selection";
import type { Cluster, Message } from "../../../../model/state/state";
import { pointOnCurve, type Curve, type Point } from "../layout/geometry";
import type { Size } from "../layout/space";
import type { Layout } from "../layout/stageLayout";
import { linkAppearance, linkMidpoint, type StageLink } from "../links/linkAppearance";
import { messageLines, storeLines } from "./tooltipText";

export interface TooltipContent {
  /** A tooltip with another key is placed anew. */
  readonly key: string;
  readonly title: string;
  readonly lines: readonly string[];
  readonly x: number;
  readonly y: number;
  /** Of the label that stands at that point, if there is one. */
  readonly size?: Size;
  /** The direction of a message. */
  readonly degrees?: number;
  /** The tooltip's distance from that point or label. */
  readonly distance: number;
}

export interface TooltipContext {
  readonly cluster: Cluster;
  readonly regionId: number;
  readonly nowMicros: number;
  readonly messages: readonly Message[];
  readonly layout: Layout;
  readonly links: readonly StageLink[];
  positionOf(message: Message): Point;
  labelOf(message: Message): Size | undefined;
  curveOf(message: Message): Curve;
}

export function tooltipContent(what: Selection, on: TooltipContext): TooltipContent | null {
  switch (what.kind) {
    case "message": {
      const m = on.messages.find((one) => one.id === what.id);
      return m ? messageTooltip(m, on) : null;
    }
    case "link": {
      const at = linkMidpoint(on.links, what);
      const { lines } = linkAppearance(on.cluster.config, what.a, what.b);
      return at && { key: `link ${what.a} ${what.b}`, title: t("Link {link}", { link: `${storeName(what.a)} – ${storeName(what.b)}` }), lines, ...at, distance: 18 };
    }
    case "store":
      return storeTooltip(what.id, on);
    default:
      return null;
  }
}

function messageTooltip(message: Message, on: TooltipContext): TooltipContent {
  const size = on.labelOf(message);
  const lines = messageLines(on.cluster, message, on.nowMicros);
  const { degrees } = pointOnCurve(on.curveOf(message), 0.5);
  const anchor = { ...on.positionOf(message), size, degrees, distance: size ? 10 : 20 };
  return { key: `message ${message.id}`, title: messageHeading(message), lines, ...anchor };
}

function messageHeading({ type, from, to }: Message): string {
  return [`${messageTypeName(type)} ${storeName(from)} → ${storeName(to)}`, paperRequestNames[type]].filter(Boolean).join(" · ");
}

function storeTooltip(storeId: number, { cluster, regionId, nowMicros, layout }: TooltipContext): TooltipContent | null {
  const at = cluster.stores.findIndex((s) => s.id === storeId);
  const store = cluster.stores[at];
  const placement = layout.placements[at];
  if (!store || !placement) return null;
  const lines = storeLines(store, findPeer(store, regionId), regionId, nowMicros, cluster.config);
  return { key: `store ${storeId}`, title: describeStore(store, regionId), lines, x: placement.x, y: placement.y, distance: layout.edge + 10 };
}
