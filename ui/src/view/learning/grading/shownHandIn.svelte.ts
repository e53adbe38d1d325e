/** Judges the hand-in that the page shows, and plays it on the stage. */
import { positionOf } from "../../../lesson/attempt";
import { judgeInBackground } from "../../../lesson/handIn/backgroundJudge";
import type { Judgement } from "../../../lesson/handIn/judgeHandIn";
import type { HomeworkHandIn } from "../../../lesson/homework/homeworkLink";
import { commands } from "../../session/commands";
import { showMigration } from "../../session/migrationNotice.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playCommand } from "../../session/playback";
import { runs } from "../../session/runs";
import type { OwnTask } from "./ownTask";

class ShownHandIn {
  /** null while the task is being looked for. */
  handIn = $state.raw<OwnTask | null>(null);
  /** The link that is open, if it is no solution. */
  other = $state.raw<{ readonly link: string; readonly handIn: HomeworkHandIn | Error } | null>(null);
  /** null while it is being judged. */
  judgement = $state.raw<Judgement | Error | null>(null);

  async open(task: OwnTask | Promise<OwnTask> | null, signal: AbortSignal): Promise<void> {
    this.handIn = this.judgement = null;
    const handIn = await task;
    if (!handIn || signal.aborted) return;
    this.handIn = handIn;
    const judgement = await judgeInBackground(handIn, signal).catch((error: Error) => error);
    if (signal.aborted) return;
    this.judgement = judgement;
    await onScreen.loaded();
    if (!signal.aborted) await this.play();
    const migrated = judgement instanceof Error ? undefined : judgement.migrated;
    if (!signal.aborted && migrated) showMigration(migrated.migration, { mistakes: migrated.mistakes });
  }

  /** Plays from the beginning of the task to the end of the attempt. */
  async play(): Promise<void> {
    const { handIn, judgement } = this;
    if (!handIn || !judgement || judgement instanceof Error || judgement.endSeq === 0) return;
    const { signal } = onScreen;
    const { run, start } = (judgement.migrated ?? handIn).attempt;
    // Actions that were still to come have not been judged.
    const actions = run.actions.slice(0, run.actionsDone);
    const reply = await runs.replaceRun({ ...run, ...positionOf(start), actions }, true, false);
    if (reply && !reply.failure && !signal.aborted) await commands.request(playCommand(judgement.endSeq));
  }
}

export const shownHandIn = new ShownHandIn();
