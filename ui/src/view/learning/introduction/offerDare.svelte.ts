import { busyUntilMicros, quietMicrosMin } from "../../../model/command/suggestion";
import { eventAt } from "../../../model/eventLog/eventLog";
import { displayRole } from "../../../model/state/members";
import { findPeer } from "../../../model/state/regions";
import { extensions } from "../../session/extensions";
import { intervention } from "../../session/intervention.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import TwoLeadersDare, { dare } from "./TwoLeadersDare.svelte";

const countLeaders = (): number =>
  onScreen.cluster.stores.filter((store) => displayRole(store, findPeer(store, onScreen.regionId)) === "leader").length;

/** The user has had the time to read what has come of their latest action. */
function isAtRest(): boolean {
  const { cluster, eventLog, nowMicros, playing } = onScreen;
  const actedMicros = eventAt(eventLog, intervention.latest?.throughSeq ?? 0)?.timeMicros ?? 0;
  return playing && nowMicros >= Math.max(actedMicros, busyUntilMicros(cluster, eventLog)) + quietMicrosMin;
}

/**
 * Shows the dare at once, and again whenever its run has come to rest. Once it is met, it says so until the user's next action.
 * beganMicros: where the introduction has ended.
 */
export function offerDare(isRunShown: () => boolean, beganMicros: number): void {
  $effect.root(() => {
    let isOver = $state(false);
    let winningAction = intervention.latest;

    $effect(() => {
      if (isOver || !isRunShown()) return;
      dare.isNew = !intervention.latest && busyUntilMicros(onScreen.cluster, onScreen.eventLog) <= beganMicros;
      if (dare.isMet) isOver = intervention.latest !== winningAction;
      else [dare.isMet, winningAction] = [countLeaders() > 1, intervention.latest];
    });

    const isShown = $derived(!isOver && isRunShown() && (dare.isNew || dare.isMet || isAtRest()));
    $effect(() => (isShown ? extensions.use({ advice: TwoLeadersDare }) : undefined));
  });
}
