/** Opens or exports a run, and labels its branches. It is for activities, and for the dialogs that start or share a run. */
import { create } from "@bufbuild/protobuf";
import { noWords, t, type Wording } from "../../i18n";
import { joinSentences } from "../../model/words/format";
import { needsMigration } from "../../model/runs/revision";
import { noSessionState } from "../../model/eventLog/sessionState";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import type { Branch, BranchList, Reply } from "../../pb/sessionpb/v1/session_pb";
import { describeNote } from "../../source/runs/runFile";
import type { BranchLabel, StoredRun } from "../../source/simulation/knownRun";
import type { Simulation } from "../../source/simulation/simulation";
import type { Branches, WholeRun } from "../../source/simulation/wholeRun";
import type { CommandInit } from "../../source/source";
import type { KeptRun } from "../../source/work/keptRun";
import type { OtherRun } from "../../source/work/runRecord";
import type { OpenOptions } from "./activity";
import { current } from "./current.svelte";
import { intervention } from "./intervention.svelte";
import { dismissMigration } from "./migrationNotice.svelte";
import { notices, type Notice, type NoticeAction, type NoticeInit } from "./notices.svelte";
import { onScreen, writableScreen, writeState } from "./onScreen.svelte";
import { playback, playCommand, watches } from "./playback";
import { sharedSelection } from "./sharedSelection.svelte";
import { stepping } from "./stepping.svelte";

/** A run that takes longer than this to open can be stopped. */
const offerStopAfterMillis = 1_000;

class Runs {
  /** That of the latest run. */
  #logsCheck: { warning?: Notice } = {};

  /** The simulation that is shown; null for a live cluster or a recording. */
  get simulation(): Simulation | null {
    return current.simulation;
  }

  /** The run on the stage, if it is one of the user's runs. */
  get kept(): KeptRun | null {
    return current.activity.kept ?? null;
  }

  /** The second run of a comparison. */
  get other(): OtherRun | undefined {
    return current.last("otherRun")?.record;
  }

  /** Opens a run at its position, and reports whether it is shown. In the playground, the previous one stays among the user's runs. */
  async open(run: Run, options: OpenOptions = {}): Promise<boolean> {
    if (current.activity.open) return current.activity.open(run, options);
    const { signal } = onScreen;
    await this.readyForRun();
    return !signal.aborted && this.restore({ run, seq: 0n, playing: options.play === true }, null);
  }

  /** Resolves when the simulation can take another run, even if it has failed. */
  readyForRun(): Promise<void> {
    stepping.cancel();
    if (onScreen.condition.kind === "failed") {
      writeState((current.activity.viewer.state = noSessionState));
      current.activity.source.restart();
    }
    return onScreen.loaded();
  }

  /** Ends the replay of a run that is being opened, where it has got to. */
  stopOpening(): void {
    current.stopOpening?.();
  }

  /** Gives the simulation a run, and reports whether it is shown. If all its events are known, the core need not repeat it first. */
  async restore(whole: WholeRun, known: Omit<StoredRun, "shown"> | null, saveOriginal?: NoticeAction): Promise<boolean> {
    const { run, playing, branches } = whole;
    const [simulation, { signal }] = [this.simulation!, onScreen];
    if (known && (await simulation.resumeWith(whole, known))) {
      if (signal.aborted) return false;
      dismissMigration();
      current.skipped = noWords;
      this.forgetRun();
      void this.checkGivenLogs(run);
    } else {
      const hasPosition = run.steps > 0n || run.nowMicros > 0n || run.actionsDone > 0 || run.byTime;
      const reply = await this.replaceRun(run, hasPosition, playing && !branches, branches?.list, saveOriginal);
      if (reply?.failure) return false;
      await simulation.completeRestore(whole, known?.run);
      if (!reply) return !signal.aborted;
    }
    if (playing && branches && !signal.aborted) playback.play();
    return true;
  }

  /** Adds a branch to the run on the stage, and goes to a position on it. isChange: the run becomes one of the user's by that. */
  async addBranch(run: Run, branches: Branches, isChange: boolean): Promise<void> {
    const { activity, simulation } = current;
    const { kept } = activity;
    const { checkResults } = current.state;
    const known = { run: simulation!.known!.run.copy(0), checkResults };
    stepping.cancel();
    // While the core repeats the run, the branches lack their labels.
    kept?.follow(null);
    const whole = { run, seq: 0n, playing: false, branches };
    await this.restore(whole, known);
    if (!kept || activity.kept !== kept) return;
    kept.follow(simulation, whole);
    void kept.save(isChange || kept.isWork);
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
    await this.open(create(RunSchema, { config }), { play, about: { isFromFile: this.kept?.about.isFromFile } });
  }

  async exportRun(): Promise<Run | null> {
    if (onScreen.condition.kind !== "running") return null;
    const reply = await current.send({ case: "exportRun", value: {} });
    return reply?.result.case === "run" ? reply.result.value : null;
  }

  async exportOtherRun(): Promise<Run | undefined> {
    const reply = await current.last("otherRun")?.ask({ case: "exportRun", value: {} });
    return reply?.result.case === "run" ? reply.result.value : undefined;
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
      // To be migrated, a run is replayed up to its last action.
      if (signal.aborted || (!restorePosition && !needsMigration(run, onScreen.hello))) return;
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
    this.kept?.update();
  }
}

export const runs = new Runs();
