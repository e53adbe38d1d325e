/** What keys, menus, dropped files and pasted text do, wherever they come from. */
import { t } from "../../../i18n";
import { crashStore, restartStore } from "../../../model/actions/builders";
import { joinSentences } from "../../../model/words/format";
import type { Selection } from "../../../model/navigation/selection";
import type { Store } from "../../../model/state/state";
import { storeName } from "../../../model/words/describe/names";
import { Capability } from "../../../pb/sessionpb/v1/session_pb";
import type { Dropped } from "../../../source/files/chosenFiles";
import { listDropped } from "../../../source/files/dropped";
import { loadAdvice } from "../../../source/staticSite";
import { presenting } from "../navigation/presenting.svelte";
import type { RunChoice } from "../activity";
import { chosenRun } from "../chosenRun.svelte";
import { panels } from "../panels.svelte";
import { preferences } from "../preferences.svelte";
import { commands } from "../commands";
import { contributions } from "../contributions.svelte";
import { extensions } from "../extensions";
import { notices } from "../notices.svelte";
import { onScreen } from "../onScreen.svelte";
import { playback } from "../playback";
import { showNextRegion } from "../showRegion";
import { sharedSelection } from "../sharedSelection.svelte";
import { dialogs } from "../dialogs.svelte";
import type { MenuItem } from "../../widgets/menuItem";
import { arrangement } from "./arrangement.svelte";
import { keyAction } from "./keyboardShortcuts";
import { pressStep } from "./pressStep";

export const controls = $state<{
  commandPanel?: { focus(): void; beginCommand(text: string, hint: string): void; tryExample(text: string): void };
}>({});

const repeatingKeys: ReadonlySet<string> = new Set(["next", "previous", "tick", "message"]);

/** Does what the user has chosen in a menu. */
export function choose({ run, action, opensDialog, draft }: MenuItem, inRun?: RunChoice): void {
  // A dialog and the command line act in the chosen run, so the choice follows the stage that opens them.
  if (inRun && (opensDialog || draft)) chosenRun.choose(inRun);
  if (run) run();
  else if (action) void commands.act(action, inRun);
  else if (opensDialog?.kind === "link") dialogs.link = opensDialog;
  else if (opensDialog) dialogs.timeoutStoreId = opensDialog.storeId;
  else if (draft)
    controls.commandPanel?.beginCommand(onScreen.regions.length > 1 ? `#${onScreen.regionId} ${draft.line}` : draft.line, draft.hint);
}

/** For an action that typing can set off by accident. A real cluster has no way back, so the user is asked first. */
export function confirmIfReal(title: string, detail: string, run: () => void): void {
  if (onScreen.isSimulated) run();
  else dialogs.confirm = { title, detail, run };
}

function crashOrRestart({ id, up }: Store): void {
  if (!up) return void commands.act(restartStore(id));
  confirmIfReal(t("Crash {store}", { store: storeName(id) }), "", () => void commands.act(crashStore(id)));
}

export function selectOnStage(selection: Selection): void {
  if (selection.kind === "store" && extensions.handler("pick")?.(selection.id)) return;
  // Rules shows those of the selected store.
  const isForRules = selection.kind === "store" && panels.tab === "rules" && arrangement.showsPanel;
  if (isForRules || selection.kind === "none") sharedSelection.select(selection);
  else panels.inspect(selection);
}

/** Opens a lesson, a recording or logs that are dropped anywhere on the page. */
export function ondrop(event: DragEvent): void {
  const dropped = listDropped(event);
  if (dropped.length === 0) return;
  event.preventDefault();
  openDropped(dropped);
}

/** Explains lines with times that are pasted where nothing takes text. A class would see them, so a teacher has to use the dialog. */
export function onpaste({ target, clipboardData }: ClipboardEvent): void {
  const text = clipboardData?.getData("text") ?? "";
  const isTaken = document.querySelector("dialog[open]") ?? (target instanceof Element && target.closest("input, textarea"));
  if (!isTaken && !contributions.of("isWatched") && /\d\d:\d\d:\d\d|"ts":|at term \d/.test(text)) openDropped(text);
}

export function openDropped(given: string | readonly Dropped[]): void {
  const { signal } = onScreen;
  import("../navigation/openFiles").then(({ openGiven }) => openGiven(given, signal), reportMissingPart);
}

export function reportMissingPart(): void {
  notices.error(() => joinSentences([t("A part of the page could not be loaded."), loadAdvice()]));
}

export function onkeydown(event: KeyboardEvent): void {
  if (extensions.handler("key")?.(event)) return event.preventDefault();
  if (event.key === "Escape" && !event.defaultPrevented) {
    const typing = event.target instanceof Element && event.target.closest("input, dialog, [popover]");
    if (typing) return;
    const isInFront = panels.reference !== null || arrangement.isStageCovered;
    const hasDetails = sharedSelection.selected.kind !== "none" || sharedSelection.details === "quorum";
    if (sharedSelection.opened && !isInFront) sharedSelection.opened = 0;
    else if (isInFront || hasDetails) panels.closeDetails();
    else contributions.activity.history?.endReplay();
    return;
  }
  const action = keyAction(event, preferences.keysOff);
  if (!action || (event.repeat && !repeatingKeys.has(action.kind))) return;
  event.preventDefault();
  const { selected } = sharedSelection;
  const storeId = action.kind === "store" ? action.id : sharedSelection.opened || (selected.kind === "store" ? selected.id : 0);
  const { stores } = action.kind === "crash" ? chosenRun.cluster : onScreen.cluster;
  const store = stores.find((s) => s.id === storeId);
  const steps = onScreen.can(Capability.STEP);
  const actions: Record<typeof action.kind, () => unknown> = {
    play: () => onScreen.can(Capability.PLAY) && playback.toggle(),
    step: () => pressStep("forward").catch(reportMissingPart),
    back: () => pressStep("back").catch(reportMissingPart),
    next: () => steps && playback.nextEvent(),
    previous: () => onScreen.can(Capability.GO_BACK) && playback.previousEvent(),
    interesting: () => steps && playback.nextInteresting(),
    tick: () => steps && playback.tick(storeId),
    message: () => steps && playback.nextMessage(),
    store: () => store && (sharedSelection.opened ? (sharedSelection.opened = storeId) : selectOnStage({ kind: "store", id: storeId })),
    region: () => showNextRegion(),
    logs: () => !contributions.activity.guided && arrangement.toggleLogs(),
    inside: () =>
      !onScreen.isInferred &&
      (sharedSelection.opened = sharedSelection.opened
        ? 0
        : storeId || (onScreen.region?.leader?.storeId ?? onScreen.cluster.stores[0]?.id ?? 0)),
    command: () => controls.commandPanel?.focus(),
    crash: () => store && onScreen.can(Capability.CRASH_STORES) && crashOrRestart(store),
    partition: () => onScreen.can(Capability.CHANGE_LINKS) && (dialogs.partition = !dialogs.partition),
    present: () => presenting.enter(),
    search: () => arrangement.hasTopBar && (dialogs.search = true),
    help: () => (dialogs.keys = true),
  };
  actions[action.kind]();
}
