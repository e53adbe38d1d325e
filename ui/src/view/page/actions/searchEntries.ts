/** Everything that the search can find, as it applies to the place and the instant that the page shows. */
import { flushSync } from "svelte";
import { say, t, tc } from "../../../i18n";
import { translateCatalog, type Catalog, type CatalogItem } from "../../../lesson/catalog";
import { commandNamed } from "../../../model/command/definitions";
import { fitExamples } from "../../../model/command/examples";
import { commandManual } from "../../../model/command/help";
import { nextStoreId } from "../../../model/command/limits";
import { menuActions } from "../../../model/command/menus";
import { lessonRoute, type Route } from "../../../model/navigation/route";
import { storeName, storeRoleLabel } from "../../../model/words/describe";
import { bugGroups, bugDescriptions, isExamChange } from "../../../model/words/describe/plantedBugs";
import { ruleGroups } from "../../../model/words/rules/figure2";
import { Capability } from "../../../pb/sessionpb/v1/session_pb";
import { isStaticSite } from "../../../source/staticSite";
import { historyCheck } from "../../playground/checks/historyCheck.svelte";
import { clusterItems } from "../../playground/cluster/ClusterMenu.svelte";
import { randomFaults } from "../../playground/cluster/randomFaults.svelte";
import { loadScene, sceneFailure } from "../../playground/newRun/loadScene";
import { openScene } from "../../playground/newRun/openScene.svelte";
import { timeActions } from "../../playground/timeline/timeActions";
import { chosenRun } from "../../session/chosenRun.svelte";
import { contributions } from "../../session/contributions.svelte";
import { dialogs } from "../../session/dialogs.svelte";
import { extensions } from "../../session/extensions";
import { menuForChosenRuns } from "../../session/menuForChosenRuns";
import { router } from "../../session/navigation/router.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { preferences } from "../../session/preferences.svelte";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { arrangement } from "../../session/shell/arrangement.svelte";
import { controls } from "../../session/shell/controls.svelte";
import { insideItem, runItem, type MenuItem } from "../../widgets/menuItem";
import { canStartRuns, newRunItem, openNewRun, shareItem } from "./barActions";
import { menuGroups, offered, panelGroup, type ActionGroup } from "./pageActions";
import type { Entry } from "./rankEntries";

export type PageEntry = Entry & MenuItem;

const inGroup = ({ title, items }: ActionGroup): PageEntry[] => items.map((item) => ({ ...item, place: title }));

function topBarItems(): MenuItem[] {
  const { ownsRun, holds } = contributions.activity;
  const go = (route: Route) => (): unknown => router.navigate(route);
  const share = shareItem();
  const otherTheme = preferences.theme === "dark" ? "light" : "dark";
  return offered(
    newRunItem(),
    canStartRuns() && runItem(t("Pre-vote and check quorum"), t("turn them on or off in a new run"), openNewRun),
    share && { ...share, keywords: t("export, import, save, download, screenshot, picture") },
    !holds && !ownsRun && runItem(t("Playground"), t("a simulated cluster that you can break"), go(router.playground)),
    !holds && runItem(t("Learn"), t("lessons, challenges, homework and classes"), go(lessonRoute())),
    !holds && !isStaticSite && runItem(t("Live cluster"), t("stores with real disks and sockets"), go({ kind: "live" })),
    runItem(otherTheme === "light" ? t("Light theme") : t("Dark theme"), "", () => preferences.setTheme(otherTheme)),
    runItem(t("Settings"), t("language and text size"), () => document.getElementById("page-menu")?.showPopover()),
  );
}

/** Those that do not apply are listed too. Otherwise "tick" would find only a fault of the clock. */
function timeItems(): MenuItem[] {
  const hasControls = contributions.shows("timeline");
  const refusal = (isPossible: boolean): string => (isPossible ? "" : t("it does not apply to what the page shows"));
  const showSpeed = (): void => {
    flushSync(() => preferences.setShowsAllControls(true));
    document.getElementById("speed")?.focus();
  };
  return [
    ...Object.values(timeActions).map(({ name, detail, isPossible, run }) =>
      runItem(name(), detail(), run, refusal(hasControls && isPossible())),
    ),
    runItem(t("Speed"), t("play faster or slower"), showSpeed, refusal(hasControls && arrangement.layout !== "present")),
  ];
}

function storeEntries(): PageEntry[] {
  const { regionId, can, nowMicros } = onScreen;
  const awaitDevices = contributions.of("awaitDevices");
  return chosenRun.cluster.stores.flatMap((store) => {
    const { id } = store;
    const role = storeRoleLabel(store, regionId);
    const actions = menuForChosenRuns((run) => menuActions({ kind: "store", id }, run, regionId, can, nowMicros, awaitDevices));
    const flat = actions.flatMap((item) => item.submenu?.map((one) => ({ ...one, keywords: item.name })) ?? item);
    return [...flat, insideItem(() => (sharedSelection.opened = id))].map((item) => ({ ...item, place: storeName(id), role }));
  });
}

/** The user can still change a command's example, so it only goes into the command line. */
function commandEntries(): PageEntry[] {
  const { cluster, regionId, playing, storesMax } = onScreen;
  const storeIds = cluster.stores.map(({ id }) => id);
  const fit = fitExamples({ cluster, regionId, nextStoreId: nextStoreId({ storeIds, storesMax }), isPaused: !playing });
  const otherWords = {
    "add learner": t("non-voting member that does not vote, no vote, observer"),
    loss: t("packet loss, lossy network, drop a share of all messages"),
    clock: t("clock skew, drift, fast, slow"),
  };
  const examples = commandManual(onScreen.can).groups.flatMap(({ commands }) => commands);
  return examples.map(({ template, when, does }) => {
    const { line, obstacle } = fit(template, when);
    const begin = (): void => {
      panels.showStage();
      controls.commandPanel?.beginCommand(line, t("Change the command if you like, and press Enter."));
    };
    const described = Object.entries(otherWords).find(([command]) => line.startsWith(command))?.[1];
    const keywords = [...(commandNamed(line.split(" ")[0])?.synonyms ?? []), described].join(" ");
    return { ...runItem(line, does, begin, obstacle), place: t("Command"), keywords, isCode: true };
  });
}

function checkHistory(): void {
  panels.open("clients");
  void historyCheck.run();
}

function clusterEntries(): PageEntry[] {
  if (!contributions.shows("commands") || onScreen.isInferred) return [];
  const random = t("Stores crash and return, and the network splits and heals, while a client writes. The run pauses at a violation");
  const recovers = t("Checks, in a copy of the run, whether every region becomes available again, and what has to be repaired");
  const items = offered(
    onScreen.can(Capability.PROPOSE) && runItem(tc("a key", "Write"), t("Write a value"), () => (dialogs.send = "put")),
    onScreen.can(Capability.READ) && runItem(tc("a key", "Read"), t("Read a value"), () => (dialogs.send = "get")),
    ...clusterItems(),
    randomFaults.isPossible && !randomFaults.isOn && runItem(t("Random faults"), random, () => randomFaults.start()),
    panels.tabs.includes("clients") &&
      onScreen.can(Capability.GET_HISTORY) &&
      runItem(t("Check linearizability"), t("whether the history of all commands is consistent"), checkHistory),
    onScreen.can(Capability.CHECK_RECOVERY) && runItem(t("Will it recover?"), recovers, () => (dialogs.recovery = true)),
  );
  const ofCluster = arrangement.layout === "playground" ? inGroup({ title: t("Cluster"), items }) : [];
  return [...ofCluster, ...storeEntries(), ...commandEntries()];
}

function ruleEntries(): PageEntry[] {
  if (!arrangement.hasPanel || !panels.tabs.includes("rules")) return [];
  const rules = ruleGroups.flatMap(({ title, rules }) =>
    rules.map(({ id, statement }) => runItem(say(title), say(statement), () => panels.showRule(id))),
  );
  const bugs = contributions.activity.ownsRun ? bugGroups.flatMap(({ bugs }) => bugs).filter((bug) => !isExamChange(bug)) : [];
  const planted = bugs.map((bug) => runItem(bugDescriptions[bug].name, bugDescriptions[bug].effect, openNewRun));
  const entries = [...inGroup({ title: t("Rules"), items: rules }), ...inGroup({ title: t("Planted bugs"), items: planted })];
  return entries.map((entry) => ({ ...entry, isMinor: true }));
}

async function startScene(scene: CatalogItem): Promise<void> {
  const { signal } = onScreen;
  const played = await loadScene(scene, signal).catch(() => null);
  if (signal.aborted) return;
  if (played) await openScene(played, scene.title, scene.note);
  else notices.error(sceneFailure);
}

function catalogEntries(catalog: Catalog | null): PageEntry[] {
  if (!catalog || contributions.activity.holds) return [];
  const { chapters, challenges, scenes } = translateCatalog(catalog);
  const lessons = [...chapters, { title: "", lessons: challenges }].flatMap((chapter) =>
    chapter.lessons.map(({ name, title }) => runItem(title, chapter.title, () => router.navigate(lessonRoute(name)))),
  );
  const sceneItems = scenes.map(({ title, note }, at) => runItem(title, note, () => extensions.isHeld() || startScene(catalog.scenes[at])));
  return [
    ...inGroup({ title: t("Scenes"), items: contributions.activity.ownsRun ? sceneItems : [] }),
    ...inGroup({ title: t("Lessons"), items: lessons }),
  ];
}

export function listEntries(catalog: Catalog | null): PageEntry[] {
  const groups = [...menuGroups(), panelGroup(), { title: "", items: topBarItems() }, { title: t("Time"), items: timeItems() }];
  return [...groups.flatMap(inGroup), ...clusterEntries(), ...catalogEntries(catalog), ...ruleEntries()];
}
