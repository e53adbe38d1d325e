/** Puts an activity on the screen, and from then on all that its source sends. Only the router may use it. */
import { fromCore, noWords, t } from "../../i18n";
import { toSentence } from "../../model/words/format";
import { lastSeq } from "../../model/eventLog/eventLog";
import { millisPerUpdate } from "../../source/pageUpdates";
import type { Change } from "../../source/stateViewer";
import type { Activity } from "./activity";
import { announceImportant, announcer } from "./announcer.svelte";
import { current } from "./current.svelte";
import { closeDialogs } from "./dialogs.svelte";
import { showMigration } from "./migrationNotice.svelte";
import { notices } from "./notices.svelte";
import { onScreen, writableScreen, writeState } from "./onScreen.svelte";
import { panels } from "./panels.svelte";
import { runs } from "./runs";
import { sharedSelection } from "./sharedSelection.svelte";
import { stepping } from "./stepping.svelte";

/** During playback, the list of events changes no more often than this. */
const listMillisMin = 250;
let listedMillis = -Infinity;

/** Leaves the current activity, and enters another one. */
export function showActivity(activity: Activity): void {
  stepping.cancel();
  current.activity.viewer.changed = () => {};
  current.leaving.abort();
  current.leaving = new AbortController();
  for (const resolve of current.waitingForHello.splice(0)) resolve();
  current.activity = activity;
  activity.viewer.changed = receive;
  writeState(activity.viewer.state);
  writableScreen.condition = activity.viewer.lastCondition;
  current.listSeq = onScreen.seq;
  notices.clear();
  current.stopOpening = null;
  current.saveOriginal = undefined;
  current.skipped = noWords;
  panels.reset();
  sharedSelection.opened = 0;
  closeDialogs();
  announcer.clear();
  runs.forgetRun();
  activity.enter(onScreen.signal);
}

function receive({ frame, reset, replayed, switched }: Change): void {
  const { viewer, pauseConditions } = current.activity;
  const before = current.state;
  writeState(viewer.shown);
  writableScreen.condition = viewer.lastCondition;
  if (replayed) notices.inform(() => t("The simulation stopped unexpectedly. It was replayed to the same event, and nothing is lost."));
  if (switched) {
    runs.forgetRun();
    current.listSeq = onScreen.seq;
  }
  if (!frame) return void current.updates++;
  for (const met of frame.watchesMet) {
    const condition = pauseConditions?.met(met);
    if (condition) announcer.announce(t("Paused: {condition}.", { condition }));
    else current.activity.watchMet?.(met);
  }
  if (current.state.hello) for (const resolve of current.waitingForHello.splice(0)) resolve();
  if (current.state.runs !== before.runs && current.runRequestedByUser) runs.forgetRun();
  // A reply to no command: an action of the run is no longer possible.
  const skipped = frame.replies.findLast((r) => r.commandId === 0n && r.failure !== "");
  if (skipped) {
    current.skipped = () => toSentence(fromCore(skipped.failure));
    notices.inform(current.skipped);
  }
  for (const { result } of frame.replies) if (result.case === "migration") showMigration(result.value, { action: current.saveOriginal });
  if (onScreen.playing && !notices.current && !current.saidForgetting && current.simulation?.events?.startSeq) {
    current.saidForgetting = true;
    notices.inform(() =>
      t("This run is long, so the timeline no longer shows its oldest events. The run and its link are still complete."),
    );
  }
  const now = performance.now();
  if (!onScreen.playing || reset) {
    listedMillis = now;
    current.listSeq = onScreen.seq;
  } else if (now - listedMillis > listMillisMin) {
    listedMillis = now;
    // Between two updates of the stage, so that no frame has to draw both.
    setTimeout(() => (current.listSeq = onScreen.seq), millisPerUpdate() / 2);
  }
  if (onScreen.playing && !stepping.isMoving && onScreen.seq > before.cluster.seq) announceImportant(lastSeq(before.eventLog));
}
