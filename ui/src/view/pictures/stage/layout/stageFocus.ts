/** What a lesson or an explanation points at on the stage, and what is dimmed. Values, entries and the client never are. */
import type { Named, Part } from "../../../../lesson/lesson";
import type { Trace } from "../../../../model/navigation/selection";

export interface StageFocus {
  readonly dimsLinks: boolean;
  dimsMessage(id: number): boolean;
  dimsStore(storeId: number): boolean;
}

/** Parts of a store that the table of logs shows. */
const inTable: readonly unknown[] = ["log", "disk"];

/** named: what the step's text names. */
export function stageFocus(pointsAt: readonly Part[], named: readonly Named[], trace: Trace | null): StageFocus {
  if (trace) return { dimsLinks: true, dimsMessage: (id) => !trace.messageIds.has(id), dimsStore: (id) => !trace.storeIds.has(id) };
  const dims = pointsAt.some((p) => p.kind === "link" || (p.kind === "store" && !inTable.includes(p.part)));
  const lit = [...pointsAt, ...named].flatMap((p) => (p.kind === "link" ? [p.from, p.to] : "storeId" in p ? [p.storeId] : []));
  return { dimsLinks: dims && !pointsAt.some((p) => p.kind === "link"), dimsMessage: () => false, dimsStore: (id) => dims && !lit.includes(id) };
}
