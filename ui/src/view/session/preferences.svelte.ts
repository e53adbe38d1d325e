/** The user's preferences, remembered in the browser if it allows that. */
import { eventGroups, type EventGroup } from "../../model/eventLog/eventLog";
import { sharedStorage } from "../../source/storage";

export type Theme = "dark" | "light";
export type TextSize = "normal" | "larger" | "largest";
export const tabNames = [
  "explanation",
  "events",
  "details",
  "rules",
  "code",
  "messages",
  "clients",
  "faults",
  "regions",
  "metrics",
  "find",
] as const;
export type Tab = (typeof tabNames)[number];

/** Where the user has put the dividers, in % of the window, and what the user has enlarged. */
export interface PaneChoices {
  readonly side?: number;
  readonly logs?: number;
  readonly enlarged?: "logs" | "panel";
}

const storageKey = "raftplay";

interface SavedPreferences {
  theme?: Theme;
  textSize?: TextSize;
  keysOff?: boolean;
  panels?: { more?: boolean };
  tab?: Tab | null;
  panes?: PaneChoices;
  panesBesideCard?: PaneChoices;
  eventGroups?: readonly EventGroup[];
}

function readPanes({ side, logs, enlarged }: PaneChoices): PaneChoices {
  const percent = (size: unknown): number | undefined =>
    typeof size === "number" && size > 0 && size < 100 ? size : undefined;
  return {
    side: percent(side),
    logs: percent(logs),
    enlarged: enlarged === "logs" || enlarged === "panel" ? enlarged : undefined,
  };
}

/** Migration: releases up to 0.3 have no tab. They saved whether a chart was open, and which. */
function loadPreferences(): SavedPreferences {
  const saved = sharedStorage.json<SavedPreferences & { panels?: { charts?: boolean }; chart?: Tab }>(storageKey);
  return { tab: saved.panels?.charts ? (saved.chart ?? "messages") : undefined, ...saved };
}

/** Nobody has used the page in this browser before. */
export function isFirstVisit(): boolean {
  try {
    return Object.keys(localStorage).every((key) => !key.startsWith(storageKey));
  } catch {
    // Without storage, every visit would be the first.
    return false;
  }
}

class Preferences {
  theme = $state<Theme>("dark");
  textSize = $state<TextSize>("normal");
  /** Keyboard shortcuts are turned off. */
  keysOff = $state(false);
  reducedMotion = $state(false);
  /** The playback controls include those that are rarely used. */
  showsAllControls = $state(false);
  /** The tab with which the playground opens; null: its panel is folded. */
  tab = $state<Tab | null>(null);
  panes = $state.raw<PaneChoices>({});
  panesBesideCard = $state.raw<PaneChoices>({});
  /** The types of events in the list; null for those that matter. */
  eventGroups = $state.raw<ReadonlySet<EventGroup> | null>(null);

  constructor() {
    const before = loadPreferences();
    const light = matchMedia("(prefers-color-scheme: light)").matches;
    this.theme = before.theme === "light" || before.theme === "dark" ? before.theme : light ? "light" : "dark";
    if (before.textSize === "larger" || before.textSize === "largest") this.textSize = before.textSize;
    this.keysOff = before.keysOff === true;
    this.showsAllControls = before.panels?.more === true;
    this.tab = tabNames.find((tab) => tab === before.tab) ?? null;
    this.panes = readPanes(before.panes ?? {});
    this.panesBesideCard = readPanes(before.panesBesideCard ?? {});
    if (Array.isArray(before.eventGroups)) this.eventGroups = new Set(eventGroups.filter((g) => before.eventGroups!.includes(g)));
    const reduced = matchMedia("(prefers-reduced-motion: reduce)");
    this.reducedMotion = reduced.matches;
    reduced.addEventListener("change", () => (this.reducedMotion = reduced.matches));
    this.#applyToPage();
  }

  setTheme(theme: Theme): void {
    this.theme = theme;
    this.#save({ theme });
  }

  setTextSize(size: TextSize): void {
    this.textSize = size;
    this.#save({ textSize: size });
  }

  setKeysOff(off: boolean): void {
    this.keysOff = off;
    this.#save({ keysOff: off });
  }

  setShowsAllControls(more: boolean): void {
    this.showsAllControls = more;
    this.#save({ panels: { ...loadPreferences().panels, more } });
  }

  setTab(tab: Tab | null): void {
    this.tab = tab;
    this.#save({ tab });
  }

  setPanes(key: "panes" | "panesBesideCard", panes: PaneChoices): void {
    this[key] = panes;
    this.#save({ [key]: panes });
  }

  setEventGroups(groups: ReadonlySet<EventGroup> | null): void {
    this.eventGroups = groups;
    this.#save({ eventGroups: groups ? [...groups] : undefined });
  }

  /** What other tabs have saved stays. */
  #save(changed: SavedPreferences): void {
    this.#applyToPage();
    sharedStorage.set(storageKey, JSON.stringify({ ...loadPreferences(), ...changed }));
  }

  #applyToPage(): void {
    document.documentElement.dataset.theme = this.theme;
    document.documentElement.dataset.text = this.textSize;
  }
}

export const preferences = new Preferences();
