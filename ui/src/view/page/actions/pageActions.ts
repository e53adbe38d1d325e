/** What the page offers besides its opening controls. The menu and the search both list these. */
import { MediaQuery } from "svelte/reactivity";
import { t, tc } from "../../../i18n";
import { openComparison } from "../../playground/compare/openComparison";
import { contributions } from "../../session/contributions.svelte";
import { dialogs } from "../../session/dialogs.svelte";
import { extensions } from "../../session/extensions";
import { presenting } from "../../session/navigation/presenting.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import type { Tab } from "../../session/preferences.svelte";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { arrangement } from "../../session/shell/arrangement.svelte";
import { reportMissingPart } from "../../session/shell/controls.svelte";
import { runItem, type MenuItem } from "../../widgets/menuItem";
import { canStartRuns, untilLoaded } from "./barActions";
import { enterLogs } from "./enterLogs";
import { tabName } from "./tabName";

export interface ActionGroup {
  readonly title: string;
  readonly items: readonly MenuItem[];
}

/** Leaves out the items that do not apply. */
export const offered = (...items: readonly (MenuItem | false | undefined)[]): MenuItem[] => items.flatMap((item) => item || []);

/** Nobody presents from one. */
const phone = new MediaQuery("(max-width: 640px)");

function runItems(): MenuItem[] {
  const replacing = (name: string, detail: string, open: () => unknown): MenuItem | false =>
    canStartRuns() && runItem(name, detail, () => extensions.isHeld() || open(), untilLoaded());
  return offered(
    replacing(t("Scenes"), t("Open a run just before something interesting happens"), () => (dialogs.scenes = true)),
    contributions.offersSearch &&
      replacing(t("Can this happen?"), t("Search for a run in which something happens"), () => (dialogs.find = true)),
    replacing(t("Try both"), t("Continue two copies of this run side by side, and compare them"), async () =>
      (await openComparison())?.tryBoth(),
    ),
    replacing(t("Enter logs"), t("Start from logs of your own, or from a figure of the paper"), () => enterLogs(false)),
    contributions.activity.ownsRun && runItem(t("Your runs"), t("Every run in which you have acted"), () => (dialogs.yourRuns = true)),
  );
}

function teachingItems(): MenuItem[] {
  const { holds, lesson } = contributions.activity;
  if (contributions.of("follows")) return [];
  const edit = (way: "makeLesson" | "editOpenLesson") => (): Promise<unknown> =>
    import("../../learning/editor/openEditor").then((part) => part[way](), reportMissingPart);
  return offered(
    presenting.isPossible &&
      !holds &&
      !phone.current &&
      runItem(tc("verb", "Present"), t("One large picture for a projector (F)"), () => presenting.enter()),
    canStartRuns() &&
      runItem(t("Make a lesson"), t("Turn this run into a lesson, with questions and a task"), edit("makeLesson"), untilLoaded()),
    lesson === "played" &&
      runItem(t("Edit the lesson"), t("Open this lesson in the editor. The original stays as it is"), edit("editOpenLesson")),
  );
}

function toolItems(): MenuItem[] {
  const showQuorum = (): void => panels.inspect(sharedSelection.selected, "quorum");
  return offered(
    !contributions.activity.holds &&
      runItem(t("Explain logs"), t("Open the logs of etcd or TiKV, a recording or another file"), () => {
        dialogs.files = !extensions.isHeld();
      }),
    arrangement.layout === "playground" &&
      onScreen.region &&
      runItem(t("Quorum"), t("Who could lead now, and what would survive if stores were lost"), showQuorum),
    runItem(t("Keyboard shortcuts and help"), t("What this page is, and its keys (?)"), () => (dialogs.keys = true)),
  );
}

export function menuGroups(): ActionGroup[] {
  return [
    { title: t("Runs"), items: runItems() },
    { title: t("Teaching"), items: teachingItems() },
    { title: t("Tools"), items: toolItems() },
  ].filter(({ items }) => items.length > 0);
}

function describeTab(tab: Tab): string {
  const descriptions: Partial<Record<Tab, string>> = {
    events: t("what has happened, and why"),
    details: t("the selected store, message or entry"),
    rules: t("the rules of the Raft paper, which you can change"),
    code: t("the Go source of the store and of etcd's raft, with the lines that have just run"),
    messages: t("a diagram of the latest election or command"),
    clients: t("all commands over time, the load, and the linearizability check"),
    faults: t("active and random faults, message loss, and the speed of the network and the disks"),
    regions: t("members, the map of all raft groups, and balancing"),
    metrics: t("throughput and latency over time"),
  };
  return descriptions[tab] ?? "";
}

/** A phone has no tabs in view, so its menu has these. */
export function panelGroup(): ActionGroup {
  if (!arrangement.hasPanel) return { title: "", items: [] };
  const showLogs = (): unknown => arrangement.showsLogs || arrangement.toggleLogs();
  return {
    title: t("Panels"),
    items: offered(
      contributions.shows("logs") && runItem(tc("of Raft", "Logs"), t("the entries of every store"), showLogs),
      ...panels.tabs.map((tab) => runItem(tabName(tab), describeTab(tab), () => panels.open(tab))),
      runItem(t("Legend"), t("what the symbols and terms mean"), () => panels.showReference("legend")),
    ),
  };
}
