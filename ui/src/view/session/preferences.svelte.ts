/** The user's preferences, remembered in the browser if it allows that. */
import { eventGroups, type EventGroup } from "../../model/history/history";
import { sharedStorage } from "../../source/storage";

export type Theme = "dark" | "light";
export type TextSize = "normal" | "larger" | "largest";
const timelineTabs = ["logs", "messages", "clients", "metrics"] as const;
export type TimelineTab = (typeof timelineTabs)[number];

const storageKey = "raftplay";

interface SavedPreferences {
  theme?: Theme;
  textSize?: TextSize;
  keysOff?: boolean;
  panels?: Panels;
  chart?: TimelineTab;
  eventGroups?: readonly EventGroup[];
}

/** Whether the user has opened or folded a panel. Those not listed open by themselves when they are in use. */
type Panels = Readonly<Partial<Record<FoldingPanel, boolean>>>;
export type FoldingPanel = "workloads" | "network" | "faults" | "leader" | "charts" | "more";

const loadPreferences = () => sharedStorage.json<SavedPreferences>(storageKey);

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
  panels = $state.raw<Panels>({});
  chart = $state<TimelineTab>();
  /** The types of events in the list; null for those that matter. */
  eventGroups = $state.raw<ReadonlySet<EventGroup> | null>(null);

  constructor() {
    const before = loadPreferences();
    const light = matchMedia("(prefers-color-scheme: light)").matches;
    this.theme = before.theme === "light" || before.theme === "dark" ? before.theme : light ? "light" : "dark";
    if (before.textSize === "larger" || before.textSize === "largest") this.textSize = before.textSize;
    this.keysOff = before.keysOff === true;
    if (typeof before.panels === "object" && before.panels !== null) this.panels = before.panels;
    this.chart = timelineTabs.find((tab) => tab === before.chart);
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

  /** open: undefined to open the panel whenever it is in use. */
  setPanel(name: FoldingPanel, open: boolean | undefined): void {
    this.panels = { ...this.panels, [name]: open };
    this.#save({ panels: { ...loadPreferences().panels, [name]: open } });
  }

  setChart(chart: TimelineTab): void {
    this.chart = chart;
    this.#save({ chart });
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
