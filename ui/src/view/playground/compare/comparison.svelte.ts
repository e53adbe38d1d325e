/** A second run beside the one that the session shows. It is always at the same time. */
import { equals } from "@bufbuild/protobuf";
import { untrack } from "svelte";
import { fromCore, say, t } from "../../../i18n";
import { describeOutcomes, describeOwnSettings, outcomeOf } from "../../../model/comparison/comparison";
import { eventSentence } from "../../../model/words/describe/events";
import { repeatedRun } from "../../../model/runs/repeatedRun";
import type { Cluster } from "../../../model/state/state";
import { sentenceFromCore } from "../../../model/words/describe/names";
import { capitalize, formatList, joinSentences, toSentence } from "../../../model/words/format";
import type { LoggedEvent } from "../../../model/eventLog/loggedEvent";
import { noSessionState, type SessionState } from "../../../model/eventLog/sessionState";
import { ConfigSchema, type Config, type Run } from "../../../pb/sessionpb/v1/run_pb";
import { StepUnit, type Reply } from "../../../pb/sessionpb/v1/session_pb";
import type { BranchEvents } from "../../../source/events/branchEvents";
import { Simulation } from "../../../source/simulation/simulation";
import type { CommandInit } from "../../../source/source";
import { StateViewer } from "../../../source/stateViewer";
import type { Extension, OtherRun, RunChoice } from "../../session/activity";
import { contributions } from "../../session/contributions.svelte";
import { extensions } from "../../session/extensions";
import { intervention } from "../../session/intervention.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { keepAsBranch, logOf } from "./keepAsBranch";
import { Reading } from "./reading";
import { repeatWithBranches } from "./repeatBranches";

interface Difference {
  /** The first event of each run that the other one lacks. */
  readonly here: LoggedEvent | undefined;
  readonly there: LoggedEvent | undefined;
  /** When the runs begin to differ. */
  readonly micros: number;
}

/** The other run is kept as a branch when nothing has moved for this long. */
const restMillis = 400;

/** The user's actions wait for the work, because they are meant for the runs that it leaves. */
function holdActions(work: Promise<void>): Promise<void> {
  return work.finally(extensions.use({ beforeAct: () => work }));
}

export class Comparison implements OtherRun {
  /** The components that show it. */
  views: Pick<Extension, "beside" | "chooser" | "headline" | "notice"> = {};
  /** Where the user's actions go, unless they are made on one of the stages. */
  choice = $state<RunChoice>("both");
  #remove = () => {};
  /** What the other run shows. */
  state = $state.raw<SessionState>(noSessionState);
  /** What is special about the session's run and about the other one. */
  #titles = $state.raw({ own: (): string => "", other: (): string => "" });
  readonly ownTitle = $derived(this.#titles.own());
  readonly title = $derived(this.#titles.other());
  difference = $state.raw<Difference | null>(null);
  #other = $state.raw<Simulation | null>(null);
  /** Both runs have the same past. */
  #isFork = $state(false);
  /** The number of the session's run. The comparison ends with it. */
  #run = 0;
  /** The branches of both runs that difference is about. */
  #branches = "";
  /** The branch of the session's run as which the other one is kept; 0 for none yet. */
  #keptId = 0;
  #resting = 0;
  /** How far each log has been read, and the next event that matters, if it has no counterpart in the other log yet. */
  #reading: readonly Reading[] = [];
  #sinceMicros = 0;
  #wantedMicros = 0;
  #moving: Promise<void> | null = null;
  /** How many actions are on their way. Meanwhile, one run may have an action that the other is about to get. */
  #acting = 0;
  /** The runs are being repeated with other settings, so the other one comes back after the reset. */
  #isRepeating = false;
  /** Increases when a comparison ends. */
  #turn = 0;

  readonly open = $derived(this.#other !== null && this.state.status !== null);
  /** Only a fork can be kept as a branch. A lesson starts its other run again by itself. */
  readonly isUnsaved = $derived(this.open && !this.#isFork && !contributions.activity.guided);
  readonly nowMicros = $derived(Number(this.state.status?.nowMicros ?? 0n));

  /** For the next simulation. What an earlier one still sends has no effect. */
  #newViewer(): StateViewer {
    const turn = this.#turn;
    const viewer = new StateViewer();
    viewer.changed = () => {
      if (turn !== this.#turn) return;
      this.state = viewer.state;
      if (viewer.lastCondition.kind !== "failed") return;
      const { sentence } = viewer.lastCondition;
      notices.error(() => joinSentences([t("The other run has ended."), say(sentence)]));
      this.#stop();
    };
    // The user has gone elsewhere. The other run is still there afterwards, as a branch.
    onScreen.signal.addEventListener("abort", () => {
      if (turn !== this.#turn) return;
      const [main, other, keptId] = [runs.simulation!, this.#other, this.#keptId];
      this.#other = null;
      this.#stop();
      if (other) void (this.#isFork ? keepAsBranch(main, other, keptId) : Promise.resolve()).finally(() => other.stop());
    });
    return viewer;
  }

  /** Two runs that are the same until the user does something in one of them. */
  async tryBoth(): Promise<void> {
    await this.#fork(() => t("The other run"));
  }

  async withBranch(branchId: number, name: () => string): Promise<void> {
    const other = await this.#fork(name);
    await other?.send({ case: "switchBranch", value: { branchId } });
    if (other && other === this.#other) this.#begin();
  }

  /** The same actions at the same times, with other settings. change: changes the configuration of this run. */
  async withSettings(change: (config: Config) => void): Promise<void> {
    const run = await runs.exportRun();
    if (!run?.config) return;
    await this.withRun(repeatedRun(run, change), run.config);
  }

  async repeatWith(change: (config: Config) => void, here: () => Promise<void>): Promise<void> {
    this.#isRepeating = true;
    await holdActions(this.#repeat(change, here)).finally(() => (this.#isRepeating = false));
  }

  async #repeat(change: (config: Config) => void, here: () => Promise<void>): Promise<void> {
    const { choice } = this;
    const { signal } = onScreen;
    const resume = playback.pauseForNow();
    // With other settings, the runs share no past, so this is the last chance to keep a branch.
    await this.#keep();
    const reply = await this.ask({ case: "exportRun", value: {} });
    if (signal.aborted || reply?.result.case !== "run") return;
    const other = reply.result.value;
    if (choice !== "other") await here();
    const own = signal.aborted ? null : await runs.exportRun();
    if (!own?.config) return;
    const repeated = choice === "this" ? other : repeatedRun(other, change);
    await this.withRun(repeated, own.config);
    this.#isFork = choice === "both" && equals(ConfigSchema, repeated.config!, own.config);
    this.choice = choice;
    resume();
  }

  async ask(question: CommandInit): Promise<Reply | null> {
    // While the runs play, the other one may never have arrived.
    if (!onScreen.playing) await this.#moving;
    return this.#other?.send(question) ?? null;
  }

  /** Compares with any run. own: the configuration of the session's run. without: commands that only the other run has. */
  async withRun(run: Run, own: Config, without: readonly string[] = []): Promise<void> {
    this.#stop();
    const commands = (): string => formatList(without.map((name) => t("the {name} command", { name })));
    this.#titles = {
      own: () => capitalize(describeOwnSettings(own, run.config!)) || (without.length > 0 ? t("Without {commands}", { commands: commands() }) : t("This run")),
      other: () => capitalize(describeOwnSettings(run.config!, own)) || (without.length > 0 ? t("With {commands}", { commands: commands() }) : t("The other run")),
    };
    this.#isFork = false;
    this.#run = onScreen.runsBegun;
    const other = (this.#other = new Simulation(this.#newViewer()));
    other.start();
    const reply = await other.send({ case: "reset", value: { run } });
    if (other !== this.#other) return;
    if (!reply || reply.failure) {
      notices.error(() => reply ? toSentence(fromCore(reply.failure)) : t("The other run could not be started."));
      this.#stop();
      return;
    }
    this.#begin();
  }

  /** Ends the comparison. The other run is kept as a branch, or else a notice offers to open it. */
  async close(): Promise<void> {
    const turn = this.#turn;
    await this.#keep();
    if (turn !== this.#turn) return;
    const run = this.#unsavedRun;
    if (run) this.#offer(run);
    this.#stop();
  }

  get #unsavedRun(): Run | undefined {
    return this.isUnsaved ? this.#other?.knownPosition?.run : undefined;
  }

  #offer(run: Run): void {
    notices.show({
      tone: "info",
      sentence: () => t("The other run of the previous comparison had its own settings, so it is not kept as a branch."),
      action: { label: () => t("Open the other run"), run: () => void holdActions(this.#takeOffer(run)) },
      waits: true,
      topic: "other run",
    });
  }

  /** Continues with the other run instead of the session's own one. */
  async continueWithOther(): Promise<void> {
    const { signal } = onScreen;
    if (await this.#continueAsBranch()) return;
    const reply = await this.#other?.send({ case: "exportRun", value: {} });
    if (signal.aborted) return;
    if (reply?.result.case === "run") await holdActions(this.#openWithBranches(reply.result.value));
    else this.#stop();
  }

  /** Reports whether the other run could be kept as a branch. */
  async #continueAsBranch(): Promise<boolean> {
    const { nowMicros } = this;
    const { signal } = onScreen;
    const id = await this.#keep();
    if (id === 0 || signal.aborted) return false;
    this.#stop();
    await playback.switchBranch(id);
    if (!signal.aborted) playback.seekTime(nowMicros);
    return true;
  }

  async #takeOffer(run: Run): Promise<void> {
    const { signal } = onScreen;
    // Another comparison may have begun since the offer.
    await this.close();
    if (!signal.aborted) await this.#openWithBranches(run);
  }

  /** If the session's run has branches, they are repeated with the new run's settings, and it becomes one of them. */
  async #openWithBranches(run: Run): Promise<void> {
    const { signal, runNumber } = onScreen;
    const own = await repeatWithBranches((config) => Object.assign(config, run.config));
    if (signal.aborted || runNumber !== onScreen.runNumber) return;
    const options = { restorePosition: true, keepPrevious: true };
    this.#stop();
    if (!own?.branches) {
      const sentence = () => (own?.branches === null ? t("The branches could not be repeated, so only the previous run has them.") : t("The other run is open."));
      await runs.reset(run, { ...options, sentence });
      return;
    }
    const { branches } = own;
    const sentence = () => t("All branches were repeated with the other run’s rules and settings.");
    await runs.reset(own.run, { ...options, branches, sentence });
    if (signal.aborted) return;
    await this.withRun(run, run.config!);
    const opened = (await runs.exportRun())?.config;
    this.#isFork = opened !== undefined && equals(ConfigSchema, run.config!, opened);
    this.follow(Number(run.nowMicros));
    await this.#moving;
    await this.#continueAsBranch();
  }

  /** Carries out an action in the other run, at the instant that the page shows. here: also carries it out in the session's run. */
  async act(command: (cluster: Cluster) => CommandInit, here?: () => Promise<Reply | null>): Promise<Reply | null> {
    const other = this.#other!;
    const resume = playback.pauseForNow();
    this.#acting++;
    await playback.paused();
    this.follow(onScreen.nowMicros);
    await this.#moving;
    // Several events can have the same time. While the runs are the same, they must get the action after the same one.
    const nowMicros = BigInt(onScreen.nowMicros);
    const isSame = this.#isFork && nowMicros < (this.difference?.micros ?? Infinity);
    if (isSame && other === this.#other && onScreen.seq !== this.state.cluster.seq) {
      if (onScreen.seq > (other.events?.lastSeq ?? 0)) await other.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros } });
      await other.send({ case: "seek", value: { seq: BigInt(onScreen.seq), nowMicros } });
    }
    const [there, own] = other === this.#other ? await Promise.all([other.send(command(this.state.cluster)), here?.()]) : [null];
    this.#acting--;
    resume();
    const failure = own?.failure || there?.failure;
    if (failure && !(own?.failure && there?.failure)) {
      notices.refuse(() => {
 const reason = sentenceFromCore(failure);
      const refusal = own?.failure ? t("In this run: {reason}", { reason }) : t("In the other run: {reason}", { reason });
      const done = own && there && (own.failure ? t("In the other run, it was done.") : t("In this run, it was done."));
      return joinSentences([refusal, done]);
});
    }
    this.follow(onScreen.nowMicros);
    return own ?? there;
  }

  /** Brings the other run to a time, and looks for the first difference. */
  follow(micros: number): void {
    this.#wantedMicros = micros;
    clearTimeout(this.#resting);
    // The user goes on with the branch, so it no longer belongs to the other run.
    if (onScreen.status?.branchId === this.#keptId) this.#keptId = 0;
    if (this.#run !== onScreen.runsBegun) {
      const run = this.#unsavedRun;
      if (run && !this.#isRepeating) this.#offer(run);
      this.#stop();
    } else if (this.open) this.#moving ??= this.#move();
  }

  async #move(): Promise<void> {
    // The caller stores this promise first.
    await Promise.resolve();
    for (let other = this.#other; other && other === this.#other && this.nowMicros !== this.#wantedMicros; ) {
      const micros = this.#wantedMicros;
      const nowMicros = BigInt(Math.round(micros));
      const seq = other.events?.seqAt(micros) ?? 0;
      const isKnown = seq > 0 && (micros < this.nowMicros || seq < other.events!.lastSeq);
      const reply = await other.send(isKnown ? { case: "seek", value: { seq: BigInt(seq), nowMicros } } : { case: "step", value: { unit: StepUnit.TIME, nowMicros } });
      if (!reply || reply.failure) break;
      this.#updateDifference();
    }
    this.#moving = null;
    if (!this.open) return;
    this.#updateDifference();
    // It is there again after a reload.
    if (this.difference && !onScreen.playing) this.#resting = window.setTimeout(() => !onScreen.playing && void this.#keep(), restMillis);
  }

  /** What has come of the difference by now, in a sentence. */
  readonly outcome = $derived.by(() => {
    if (!this.open || !this.difference || this.nowMicros < this.difference.micros) return "";
    const of = ({ cluster, eventLog, checkResults }: Pick<SessionState, "cluster" | "eventLog" | "checkResults">) => {
      const operations = eventLog.operations.filter((o) => o.operation.startedMicros >= this.#sinceMicros && o.endedSeq > 0 && o.endedSeq <= cluster.seq);
      // The cluster lacks the violations that are no events.
      const violations = [...cluster.violations, ...checkResults.violations.filter((v) => v.seq <= cluster.seq)];
      return outcomeOf({ ...cluster, violations }, onScreen.regionId, operations.map((o) => o.operation));
    };
    return describeOutcomes(of(onScreen), of(this.state));
  });

  async #fork(title: () => string): Promise<Simulation | null> {
    this.#stop();
    const { runsBegun: runsBefore, signal } = onScreen;
    const turn = this.#turn;
    await playback.paused();
    if (signal.aborted) return null;
    const other = (await runs.simulation?.fork(this.#newViewer())) ?? null;
    if (turn !== this.#turn || runsBefore !== onScreen.runsBegun) {
      other?.stop();
      return null;
    }
    this.#titles = { own: () => t("This run"), other: title };
    this.#other = other;
    this.#isFork = true;
    this.#begin();
    return other;
  }

  #begin(): void {
    this.#run = onScreen.runsBegun;
    this.#branches = "";
    this.#remove();
    this.choice = "both";
    const other = () => (this.choice === "other" ? this.state.cluster : undefined);
    const compared = (): Extension["compared"] => ({ cluster: this.state.cluster, eventLog: this.state.eventLog, title: this.title, ownTitle: this.ownTitle });
    this.#remove = extensions.use({
      ...this.views,
      get compared() {
        return compared();
      },
      otherRun: this,
      beforeReset: () => this.#keep(),
      get operations() {
        return other()?.operations.filter((o) => o.workloadClient === 0);
      },
    });
    this.follow(onScreen.nowMicros);
  }

  #stop(): void {
    this.#turn++;
    clearTimeout(this.#resting);
    this.#keptId = 0;
    this.#other?.stop();
    this.#other = null;
    this.state = noSessionState;
    this.difference = null;
    if (intervention.latest?.isOther) intervention.latest = null;
    this.#remove();
  }

  /** Keeps the other run as a branch of this one, unless it is one already. Returns the branch, or 0 if it is another run. */
  async #keep(): Promise<number> {
    const other = this.#other;
    if (!this.#isFork || !other) return 0;
    const main = runs.simulation!;
    await playback.paused();
    const before = main.known?.run.known.map((b) => b.id) ?? [];
    const id = other === this.#other ? await keepAsBranch(main, other, this.#keptId) : 0;
    // A branch that was there before stays the user's.
    if (id > 0 && !before.includes(id) && other === this.#other) this.#keptId = id;
    return id;
  }

  get #logs(): { readonly here: BranchEvents; readonly there: BranchEvents } | null {
    const [here, there] = [logOf(runs.simulation), logOf(this.#other)];
    return here && there ? { here, there } : null;
  }

  #updateDifference(): void {
    const logs = this.#logs;
    if (this.#acting > 0) return;
    // The same action in the second run can make them the same again.
    const branches = [onScreen.status, this.state.status].map((status) => `${status?.branchId}/${status?.actions}`).join();
    if (branches !== this.#branches) {
      this.#branches = branches;
      // The first event has the configuration.
      const seq = logs ? logs.here.lastCommonSeq(logs.there, Math.max(1, logs.here.startSeq, logs.there.startSeq)) : 0;
      this.#reading = logs ? [new Reading(logs.here, seq), new Reading(logs.there, seq)] : [];
      this.difference = null;
    }
    while (!this.difference && logs) {
      const [a, b] = this.#reading.map((r) => r.next());
      const isKnown = (event: LoggedEvent | undefined) => event !== undefined && event.timeMicros <= this.nowMicros;
      if (!isKnown(a) && !isKnown(b)) return;
      // The session's run can stop between events that happen at the same time.
      const hasSameActions = onScreen.status?.actions === this.state.status?.actions;
      if ((!a || !b) && hasSameActions && (a ?? b)!.timeMicros === this.nowMicros) return;
      if (a && b && a.timeMicros === b.timeMicros && eventSentence(a) === eventSentence(b)) {
        for (const reading of this.#reading) reading.skip();
        continue;
      }
      const micros = Math.min(a?.timeMicros ?? Infinity, b?.timeMicros ?? Infinity);
      this.#sinceMicros = micros;
      this.difference = { here: a, there: b, micros };
    }
  }
}

export const comparison = new Comparison();
// The browser asks the user.
addEventListener("beforeunload", (event) => {
  if (comparison.isUnsaved) event.preventDefault();
});
// Whichever part of the page shows the other run, it moves in step with the page's own.
$effect.root(() => {
  $effect(() => {
    if (!comparison.open || !onScreen.status) return;
    const { nowMicros } = onScreen;
    untrack(() => comparison.follow(nowMicros));
  });
});
