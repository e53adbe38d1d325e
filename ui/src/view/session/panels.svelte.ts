/**
 * What the panel with tabs shows, and whether the logs are open. Only the user, a lesson or a
 * teacher changes that, never the cluster.
 */
import type { RuleId } from "../../model/decisions/ruleId";
import type { Selection } from "../../model/navigation/selection";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { contributions } from "./contributions.svelte";
import { current } from "./current.svelte";
import { eventList } from "./eventList.svelte";
import { onScreen } from "./onScreen.svelte";
import { preferences, tabNames, type PaneChoices, type Tab } from "./preferences.svelte";
import { sharedSelection } from "./sharedSelection.svelte";

/** These have no tab of their own, and take the place of the details. */
export type Reference = "legend" | "commands";

/** What the tab Code is asked to show instead of the latest event. */
export type CodeWish =
  /** rule: the lines of that are preferred. isMoment: the event stands for a moment, which another event may have decided. */
  | { readonly kind: "event"; readonly seq: number; readonly rule?: RuleId; readonly isMoment?: boolean }
  /** The last call of one of these functions. storeId 0: on any store. */
  | { readonly kind: "functions"; readonly names: readonly string[]; readonly storeId: number; readonly isCallSite?: boolean }
  | { readonly kind: "address"; readonly address: string };

class Panels {
  /** null: none, so the panel is folded if it can be. */
  #wanted = $state<Tab | null>(preferences.tab);
  /** What closing the details returns to. */
  #before: Tab | null = null;
  reference = $state<Reference | null>(null);
  /** The name of the rule that Rules is about to bring into view. */
  rule = $state("");
  /** Code takes this when it opens. */
  code = $state.raw<CodeWish | null>(null);
  /** displaced: the enlarged panel, or the code, has their room. */
  logs = $state<"open" | "folded" | "displaced">("open");
  /** What a phone shows in the place of the stage. */
  sheet = $state<"logs" | "panel" | "notices" | null>(null);
  /** A new object whenever one of them is asked for. A page that scrolls brings it into view. */
  requested = $state.raw<{ readonly pane: "stage" | "panel" } | null>(null);

  readonly tabs: readonly Tab[] = $derived.by(() => {
    const { explanation, card, test, metrics } = contributions.activity;
    const hasDetails = contributions.shows("details");
    const hasCharts = contributions.shows("timeline");
    const takesFaults = !onScreen.lacks(Capability.CHANGE_LINKS) || !onScreen.lacks(Capability.CRASH_STORES);
    const offered: Record<Tab, boolean> = {
      explanation: explanation !== undefined && !card,
      events: contributions.shows("events"),
      details: hasDetails || this.reference !== null,
      rules: hasDetails,
      code: contributions.shows("code") && !test,
      messages: hasCharts,
      clients: (hasCharts || contributions.shows("clients")) && test !== "lab",
      faults: takesFaults && !card,
      regions: (hasDetails || contributions.shows("map")) && !test,
      metrics: hasCharts && metrics !== undefined,
      find: contributions.of("hasSearch") === true,
    };
    return tabNames.filter((tab) => offered[tab]);
  });

  /** undefined: a lesson has not introduced any. */
  readonly tab: Tab | undefined = $derived(this.tabs.find((tab) => tab === this.#wanted) ?? this.tabs.at(0));

  /** People come to a lesson, a live cluster or a recording for what its panel shows, so only the playground folds it. */
  readonly canFold: boolean = $derived.by(() => {
    const { ownsRun, card } = contributions.activity;
    return (ownsRun === true || !current.hasActivity) && !card;
  });

  readonly isFolded: boolean = $derived(this.canFold && this.#wanted === null);

  /** Called when the page has gone to another place. */
  reset(): void {
    this.#before = preferences.tab && "events";
    eventList.closeFilter();
    const { ownsRun, explanation } = contributions.activity;
    this.select(ownsRun ? preferences.tab : "events");
    this.fitLogs();
    this.sheet = this.requested = this.code = null;
    if (explanation) this.show("explanation");
  }

  /** A card may speak of the logs, so beside one, they begin open. */
  fitLogs({ enlarged }: PaneChoices = contributions.activity.card ? {} : preferences.panes): void {
    this.logs = (enlarged === "panel" || this.#wanted === "code") && !this.isFolded ? "displaced" : "open";
  }

  /** Selects a tab. A phone goes on showing what it shows. */
  select(tab: Tab | null): void {
    const changesRoom = (tab === "code") !== (this.#wanted === "code");
    this.#wanted = tab;
    if (changesRoom && this.logs !== "folded") this.fitLogs();
    this.reference = null;
    if (tab !== "details") this.#before = tab;
  }

  show(tab: Tab): void {
    this.select(tab);
    this.sheet = "panel";
    this.requested = { pane: "panel" };
  }

  /** Shows a tab that the user has asked for by its name, also at the next visit. A search does not last that long. */
  open(tab: Tab): void {
    this.show(tab);
    if (contributions.activity.ownsRun && tab !== "find") preferences.setTab(tab);
  }

  fold(): void {
    this.select(null);
    preferences.setTab(null);
    if (this.logs === "displaced") this.logs = "open";
  }

  showStage(): void {
    this.sheet = null;
    this.requested = { pane: "stage" };
  }

  showReference(reference: Reference): void {
    this.show("details");
    this.reference = reference;
  }

  showRule(rule: string): void {
    this.show("rules");
    this.rule = rule;
  }

  showCode(wish: CodeWish): void {
    this.show("code");
    this.code = wish;
  }

  /** Selects something, and shows its details if the activity has any. */
  inspect(selection: Selection, details: typeof sharedSelection.details = "properties"): void {
    sharedSelection.select(selection);
    sharedSelection.details = details;
    if (contributions.shows("details")) this.show("details");
  }

  /** Closes the legend or the list of commands if one is open, or else clears the selection. */
  closeDetails(): void {
    if (!this.reference) {
      sharedSelection.select({ kind: "none" });
      sharedSelection.details = "properties";
    }
    // A test's details also have the program's output, which needs no selection.
    this.select(contributions.activity.details ? this.#wanted : this.#before);
    this.showStage();
  }
}

export const panels = new Panels();
