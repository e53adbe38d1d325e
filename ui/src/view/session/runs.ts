/** Replaces or exports the run, and labels its branches. It is for activities, and for the dialogs that start or share a run. */
import { create } from "@bufbuild/protobuf";
import { noWords, t, type Wording } from "../../i18n";
import { joinSentences } from "../../model/words/format";
import { noSessionState } from "../../model/eventLog/sessionState";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import type { Branch, BranchList, Reply } from "../../pb/sessionpb/v1/session_pb";
import { describeNote } from "../../source/runs/runFile";
import { isSameRun } from "../../source/simulation/branchLists";
import type { BranchLabel, KnownRun } from "../../source/simulation/knownRun";
import type { RunAtExit } from "../../source/simulation/savedRun";
import type { Simulation } from "../../source/simulation/simulation";
import type { CommandInit } from "../../source/source";
import { current } from "./current.svelte";
import { extensions } from "./extensions";
import { intervention } from "./intervention.svelte";
import { dismissMigration } from "./migrationNotice.svelte";
import { notices, type Notice, type NoticeAction, type NoticeInit } from "./notices.svelte";
import { onScreen, writableScreen, writeState } from "./onScreen.svelte";
import { playback, playCommand, watches } from "./playback";
import { sharedSelection } from "./sharedSelection.svelte";
import { stepping } from "./stepping.svelte";

/** A run that takes longer than this to open can be stopped. */
const offerStopAfterMillis = 1_000;

/** The branches of a run, and their events as far as the page has them. */
export type KeptBranches = NonNullable<RunAtExit["branches"]> & { readonly events?: KnownRun };

/** A run that has made way for another. */
interface PreviousRun {
  readonly run: Run;
  readonly branches: KeptBranches | undefined;
  /** The user has acted in it, on any branch. The way back to it then outlasts later runs. */
  readonly hasWork: boolean;
}

interface ResetOptions {
  readonly restorePosition?: boolean;
  readonly play?: boolean;
  readonly keepPrevious?: boolean;
  readonly sentence?: Wording;
  readonly branches?: KeptBranches;
  /** None of its actions is the user's. */
  readonly isReadyMade?: boolean;
  /** It is offered if the run is migrated. */
  readonly saveOriginal?: NoticeAction;
}

class Runs {
  /** That of the latest run. */
  #logsCheck: { warning?: Notice } = {};
  /** Runs of which no action is the user's. */
  readonly #readyMade: Run[] = [];

  /** The simulation that is shown; null for a live cluster or a recording. */
  get simulation(): Simulation | null {
    return current.simulation;
  }

  /** Starts a run, and reports whether it is shown. The previous one can be restored from the notice, which otherwise says what the new run shows. */
  async reset(run: Run, options: ResetOptions = {}): Promise<boolean> {
    const { signal } = onScreen;
    const { activity } = current;
    if (options.keepPrevious && extensions.isHeld()) return false;
    if (options.keepPrevious) current.last("userMoved")?.();
    stepping.cancel();
    current.stopOpening?.();
    if (onScreen.condition.kind === "failed") {
      writeState((activity.viewer.state = noSessionState));
      activity.source.restart();
    }
    await onScreen.loaded();
    await activity.begun;
    if (options.keepPrevious) await current.last("beforeReset")?.();
    const before = options.keepPrevious && onScreen.headSeq > 0 ? await this.exportRun() : null;
    if (signal.aborted) return false;
    const { runs: runsBefore, status } = current.state;
    const previous = before && this.#setAside(before);
    const { branches } = options;
    if (options.isReadyMade) this.#readyMade.push(run);
    const reply = await this.replaceRun(run, options.restorePosition === true, options.play === true, branches?.list, options.saveOriginal);
    if (branches && !reply?.failure && !signal.aborted) {
      await this.simulation?.completeRestore({ run, seq: 0n, branches }, branches.events);
    }
    if (signal.aborted) return false;
    if (reply?.failure && status && onScreen.runsBegun !== runsBefore) {
      // The new run had begun. The core is back at the previous one, but the page needs its events again.
      await activity.source.send({ case: "seek", value: { seq: 1n } });
      await activity.source.send({ case: "seek", value: { seq: status.seq, nowMicros: status.nowMicros } });
    }
    if (reply?.failure) return false;
    if (!before && !options.sentence) return true;
    const opened = this.describeOpened(run);
    const seed = run.config?.seed ?? 0n;
    const { sentence = () => t("A new run with seed {seed} has started.", { seed }) } = options;
    const isWorthKeeping = previous?.hasWork || Boolean(before?.config?.givenLogs.length);
    notices.show({
      tone: "info",
      sentence: () => joinSentences([sentence(), opened()]),
      action: previous ? this.#wayBack(previous) : undefined,
      waits: previous?.hasWork,
      isPassing: !isWorthKeeping && !options.sentence && !opened(),
    });
    return true;
  }

  #setAside(run: Run): PreviousRun {
    const branches = this.keepBranches();
    const all = branches?.list.branches.map((branch) => branch.run!) ?? [run];
    const isReadyMade = all.every((one) => this.#readyMade.some((other) => isSameRun(one, other)));
    // A run stops being a scene at the user's first action.
    const hasOwnActions = run.actions.length > 0 && !current.last("scene");
    return { run, branches, hasWork: !isReadyMade && (hasOwnActions || branches !== undefined) };
  }

  /** Restoring replaces a run like any other reset, so it can be undone in turn. */
  #wayBack({ run, branches, hasWork }: PreviousRun): NoticeAction {
    const { runsBegun } = onScreen;
    const sentence = (): string => t("The run is restored.");
    return {
      label: () => (hasWork && onScreen.runsBegun > runsBegun ? t("Restore the run with your actions") : t("Restore the previous run")),
      run: () => void this.reset(run, { restorePosition: true, keepPrevious: true, branches, sentence }),
    };
  }

  /** What a reset needs to bring the branches back; undefined if there is only one. */
  keepBranches(): KeptBranches | undefined {
    const branches = this.simulation?.toRunAtExit()?.branches;
    return branches && { ...branches, events: this.simulation!.known!.run.copy(0) };
  }

  /** Restarts the run with the same seed and configuration, without its actions. */
  async restartRun(): Promise<void> {
    const { signal } = onScreen;
    const play = onScreen.playing && !stepping.isMoving;
    stepping.cancel();
    // The configuration from the run's start, without faults that were added later.
    const run = (await this.exportRun()) ?? current.activity.source.knownPosition?.run;
    if (signal.aborted) return;
    const config = run?.config ?? onScreen.hello?.configDefault;
    await this.reset(create(RunSchema, { config }), { keepPrevious: true, play });
  }

  async exportRun(): Promise<Run | null> {
    if (onScreen.condition.kind !== "running") return null;
    const reply = await current.send({ case: "exportRun", value: {} });
    return reply?.result.case === "run" ? reply.result.value : null;
  }

  async hash(): Promise<string> {
    const reply = await current.send({ case: "getHash", value: {} });
    return reply?.result.case === "hash" ? reply.result.value.hash : "";
  }

  /** What the user should know about a run that has been opened; usually nothing. */
  describeOpened(run: Run): Wording {
    const { skipped } = current;
    return () => joinSentences([skipped(), describeNote(run)]);
  }

  /** branches: those that the run had before. */
  async replaceRun(
    run: Run,
    restorePosition: boolean,
    play: boolean,
    branches?: BranchList,
    saveOriginal?: NoticeAction,
  ): Promise<Reply | null> {
    current.saveOriginal = saveOriginal;
    current.skipped = noWords;
    dismissMigration();
    current.runRequestedByUser = true;
    const commands: CommandInit[] = [{ case: "reset", value: { run, restorePosition, branches } }];
    if (play) commands.push(...watches(), playCommand());
    const { signal, runsBegun } = onScreen;
    let stopped = false;
    const stop = () => {
      stopped = true;
      playback.pause();
    };
    const offer: NoticeInit = {
      tone: "info",
      sentence: () => t("This run is long, and is still being replayed."),
      action: { label: () => t("Stop here"), run: stop },
    };
    let shownOffer: Notice | undefined;
    const timer = setTimeout(() => {
      if (!restorePosition || signal.aborted) return;
      shownOffer = notices.show(offer);
      current.stopOpening = stop;
    }, offerStopAfterMillis);
    const reply = await current.send(...commands);
    clearTimeout(timer);
    if (current.stopOpening === stop) current.stopOpening = null;
    notices.dismiss(shownOffer);
    // The core reports the interruption that the user has asked for.
    if (stopped && reply?.failure) notices.takeRefusal();
    if (!stopped && reply?.failure) dismissMigration();
    // A run that is stopped while it is migrated never begins.
    if (stopped && onScreen.runsBegun === runsBegun) {
      const sentence = (): string => t("The run was not opened, because you stopped it while it was being migrated.");
      if (reply) notices.inform(sentence);
      return reply && { ...reply, failure: sentence() };
    }
    if (!reply?.failure && !signal.aborted) void this.checkGivenLogs(run);
    return stopped ? null : reply;
  }

  /** Warns if the run that has just begun has logs that cannot arise. Only such a run loads the search. */
  async checkGivenLogs({ config }: Run): Promise<void> {
    notices.dismiss(this.#logsCheck.warning);
    this.#logsCheck = {};
    const check = this.#logsCheck;
    if (!config?.givenLogs.length) return;
    const { signal } = onScreen;
    try {
      const { describeImpossibleStart } = await import("../../source/givenLogs/impossibleStart");
      const sentence = await describeImpossibleStart(config);
      if (sentence && check === this.#logsCheck && !signal.aborted) check.warning = notices.error(sentence);
    } catch {
      // If the search cannot be loaded, the run still plays.
    }
  }

  /** Nothing that was selected or shown in the previous run exists in this one. */
  forgetRun(): void {
    current.runRequestedByUser = current.saidForgetting = false;
    writableScreen.runNumber++;
    stepping.cancel();
    current.regionChosen = 0;
    intervention.forget();
    if (!current.activity.guided) sharedSelection.opened = 0;
    sharedSelection.select({ kind: "none" });
    sharedSelection.hover({ kind: "none" });
  }

  /** The current branch, and all others that the user has not deleted. While a reload restores the others, they are hidden. */
  get shownBranches(): readonly Branch[] {
    const { simulation } = current;
    const isHidden = (id: number): boolean | undefined => simulation?.isRestoringBranches || simulation?.known?.run.labels.get(id)?.deleted;
    return onScreen.branches.filter(({ id }) => id === onScreen.status?.branchId || !isHidden(id));
  }

  labelBranch(id: number, label: BranchLabel): void {
    const run = current.simulation?.known?.run;
    if (!run) return;
    run.labels = new Map(run.labels).set(id, { ...run.labels.get(id), ...label });
    // What depends on the labels is shown anew.
    writableScreen.branches = [...onScreen.branches];
  }
}

export const runs = new Runs();
