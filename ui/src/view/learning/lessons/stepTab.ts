import type { PanelName, Step } from "../../../lesson/lesson";
import type { Tab } from "../../session/preferences.svelte";

const tabsOfPanels: Partial<Record<PanelName, Tab>> = {
  timeline: "messages",
  clients: "clients",
  events: "events",
  details: "details",
  map: "regions",
  code: "code",
};

/** The tab that a step points at, or else the one that it introduces last. */
export function tabOfStep({ shows, pointsAt }: Step): Tab | undefined {
  const pointedAt = pointsAt.flatMap((part) => (part.kind === "function" ? "code" : part.kind === "panel" ? part.panel : []));
  const names = [...shows.map(({ name }) => name), ...pointedAt];
  return names.flatMap((name) => tabsOfPanels[name] ?? []).at(-1);
}
