/** Acts on the cluster. It is for the controls with which the user crashes a store, changes the network or sends a command. */
import { t } from "../../i18n";
import type { Action } from "../../model/actions/builders";
import type { Cluster } from "../../model/state/state";
import { storeNames } from "../../model/words/describe";
import { CrashMoment } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import type { Reply } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../../source/source";
import type { RunChoice } from "./activity";
import { announceImportant, announceShownEvent } from "./announcer.svelte";
import { chosenRun } from "./chosenRun.svelte";
import { current } from "./current.svelte";
import { intervention } from "./intervention.svelte";
import { notices, type Notice } from "./notices.svelte";
import { onScreen } from "./onScreen.svelte";
import { playback } from "./playback";
import { stepping } from "./stepping.svelte";

/** The stores that were to crash at their next write, and will not after this action. */
function crashesCancelledBy({ action }: Action, cluster: Cluster): number[] {
  if (action.case !== "heal") return [];
  const { storeIds } = action.value;
  const healed = cluster.stores.filter(({ id }) => storeIds.length === 0 || storeIds.includes(BigInt(id)));
  return healed.filter(({ crashMoment }) => crashMoment !== CrashMoment.UNSPECIFIED).map(({ id }) => id);
}

/** An action in the past seems to have erased all that followed. The notice outlasts the next action, which may be part of the same command. */
function tellOfBranch(oldBranchId: number): void {
  const { runNumber } = onScreen;
  notices.inform(() => t("You have acted in the past, which starts a new branch. The old future is kept."), {
    label: () => t("Go back to it"),
    run: () => void (onScreen.runNumber === runNumber && playback.switchBranch(oldBranchId)),
  });
}

/** An action that depends on a run's settings is a function, so that each of two runs keeps its own. */
export type ActionFor = Action | ((cluster: Cluster, isOther: boolean) => Action);

/** What a dialog can ask about the chosen run. */
type Question = Extract<CommandInit, { case: "getKeys" | "checkRecovery" }>;

class Commands {
  /** What was said about an action. The next one that succeeds takes it away. */
  #notice: Notice | null = null;

  /**
   * Sends an action. Resolves with the id of the started operation (0 for none), or with null if it was refused. run: set by a
   * control that belongs to one of two stages.
   */
  async act(wanted: ActionFor, run: RunChoice = chosenRun.choice): Promise<number | null> {
    if (current.lacksRun) return null;
    const findOther = () => (run === "this" ? undefined : current.last("otherRun"));
    const actionIn = (cluster: Cluster, isOther: boolean): Action => (typeof wanted === "function" ? wanted(cluster, isOther) : wanted);
    const cluster = (run === "other" && findOther()?.state.cluster) || onScreen.cluster;
    const action = actionIn(cluster, run === "other");
    if (!this.#admit([action])) return null;
    // A step that waits for something to happen in a live cluster goes on waiting: this may be it.
    const isAwaited = !onScreen.isSimulated && stepping.standstill !== "";
    if (!isAwaited) stepping.cancel();
    const { signal } = onScreen;
    const preparing = current.last("beforeAct")?.();
    if (preparing) await preparing;
    if (signal.aborted) return null;
    // The comparison may have ended meanwhile.
    const other = findOther();
    const before = onScreen.seq;
    const branchBefore = onScreen.status?.branchId;
    const { activity } = current;
    const cancelled = crashesCancelledBy(action, cluster);
    const sendHere = () => current.send({ case: "act", value: { action } });
    let beforeThere = 0;
    const commandThere = (there: Cluster): CommandInit => {
      beforeThere = there.seq;
      return { case: "act", value: { action: actionIn(there, true) } };
    };
    const send = other ? () => other.act(commandThere, run === "both" ? sendHere : undefined) : sendHere;
    const refusalBefore = notices.refusal;
    const reply = await (activity.act?.(action, send) ?? send());
    // The caller must not take an earlier refusal for the reason why there is no reply.
    if (!reply) notices.dismiss(refusalBefore);
    if (reply?.failure) this.#notice = notices.refusal;
    if (!reply || reply.failure) return null;
    const events =
      other && run === "other"
        ? { afterSeq: beforeThere, throughSeq: other.state.cluster.seq, isOther: true }
        : { afterSeq: before, throughSeq: onScreen.seq };
    intervention.note(action.action.case === "propose" ? null : { what: action, ...events });
    if (current.simulation && !onScreen.playing && !announceImportant(before)) announceShownEvent();
    notices.dismiss(this.#notice);
    if (activity.ownsRun && !activity.guided && !other && branchBefore && onScreen.status?.branchId !== branchBefore)
      tellOfBranch(branchBefore);
    if (cancelled.length > 0) {
      this.#notice = notices.inform(() => {
        const stores = storeNames(cancelled);
        return t("Healing has cancelled the scheduled crash of {stores}.", { stores });
      });
    }
    return reply.result.case === "act" ? Number(reply.result.value.operationId) : 0;
  }

  /** For an action that the user has not asked for. It goes to the run on the screen, and leaves no message. Reports whether it was taken. */
  async actUnasked(action: Action): Promise<boolean> {
    const reply = await current.activity.source.send({ case: "act", value: { action } });
    return reply?.failure === "";
  }

  /** Reports whether the user may do this now. If not, a notice says why. */
  #admit(actions: readonly Action[]): boolean {
    for (const part of current.parts) {
      const refusal = part.admit?.(actions);
      if (!refusal) continue;
      this.#notice = notices.refuse(refusal);
      return false;
    }
    return true;
  }

  /** Sends each chosen run the actions that it needs, which may be none. Resolves with null at a refusal, or else with 0. */
  async actAsNeeded(actionsIn: (cluster: Cluster) => readonly Action[]): Promise<0 | null> {
    const { choice } = chosenRun;
    const here = choice === "other" ? [] : actionsIn(onScreen.cluster);
    const there = choice === "this" ? [] : actionsIn(current.last("otherRun")!.state.cluster);
    // A task must not refuse a command when half of it has been done.
    if (here.length > 1 && !this.#admit(here)) return null;
    const longer = here.length > there.length ? "this" : "other";
    for (let at = 0; at < Math.max(here.length, there.length); at++) {
      const run = at < Math.min(here.length, there.length) ? "both" : longer;
      if ((await this.act((_, isOther) => (isOther ? there : here)[at], run)) === null) return null;
    }
    return 0;
  }

  /** For a dialog, which would cover a notice. Resolves with a sentence if the action was refused, and otherwise with "". */
  async actQuietly(action: ActionFor): Promise<string> {
    if ((await this.act(action)) !== null) return "";
    const refusal = notices.takeRefusal();
    return refusal?.sentence ?? t("The simulation refused the change. Nothing has changed.");
  }

  /** Repeats the chosen runs with other settings. here: does that for the run on the screen. */
  repeatWith(change: (config: Config) => void, here: () => Promise<void>): Promise<void> {
    return current.last("otherRun")?.repeatWith(change, here) ?? here();
  }

  /** Asks the chosen run; resolves with null if the source was gone before. The caller reports failures. */
  ask(question: Question, run: RunChoice = chosenRun.choice): Promise<Reply | null> {
    return run === "other" ? current.last("otherRun")!.ask(question) : current.activity.source.send(question);
  }

  /** Like ask, but always for the run on the screen. Its type keeps out what must reach the chosen run. */
  request(command: Exclude<CommandInit, Question | { case: "act" | "reset" }>): Promise<Reply | null> {
    return current.activity.source.send(command);
  }

  /** Only for the script of a lesson, which is subject neither to a task's rules nor to the user's choice of a run. */
  sendFromScript(command: CommandInit): Promise<Reply | null> {
    return current.activity.source.send(command);
  }
}

export const commands = new Commands();
