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
import { continues } from "../../../source/simulation/branchLists";
import { Simulation } from "../../../source/simulation/simulation";
import { hasActionsOf, runsOf } from "../../../source/simulation/wholeRun";
import { KeptRun } from "../../../source/work/keptRun";
import type { OtherRun as KeptOther } from "../../../source/work/runRecord";
import type { CommandInit } from "../../../source/source";
import { StateViewer } from "../../../source/stateViewer";
import type { Extension, OtherRun, RunChoice } from "../../session/activity";
import { extensions } from "../../session/extensions";
import { intervention } from "../../session/intervention.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { keepAsBranch, logOf } from "./keepAsBranch";
import { Reading } from "./reading";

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
function holdActions(work: Promise<unknown>): Promise<unknown> {
  return work.finally(extensions.use({ beforeAct: async () => void (await work) }));
}

export class Comparison implements OtherRun {
  /** The components that show it. */
  views: Pick<Extension, "beside" | "chooser" | "headline"> = {};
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
  /** Where the other run is saved; null in a lesson, which starts it again by itself. */
  #kept: KeptRun | null = null;
  /** Increases when a comparison ends. */
  #turn = 0;

  readonly open = $derived(this.#other !== null && this.state.status !== null);
  readonly nowMicros = $derived(Number(this.state.status?.nowMicros ?? 0n));

  /** For the next simulation. What an earlier one still sends has no effect. */
  #newViewer(): StateViewer {
    const turn = this.#turn;
    const viewer = new StateViewer();
    viewer.changed = () => {
      if (turn !== this.#turn) return;
      this.state = viewer.state;
      queueMicrotask(() => this.#save());
      if (viewer.lastCondition.kind !== "failed") return;
      const { sentence } = viewer.lastCondition;
      notices.error(() => joinSentences([t("The other run has ended."), say(sentence)]));
      this.#end();
    };
    // The user has gone elsewhere. The comparison is restored with its run.
    onScreen.signal.addEventListener("abort", () => turn === this.#turn && this.#stop());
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
    await holdActions(this.#repeat(change, here));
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
    this.#save();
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
    this.#end();
    await this.#start({ whole: { run, seq: 0n, playing: false }, isFork: false }, own, without);
  }

  /** Continues the comparison that was saved with the run on the stage. */
  async restore(other: KeptOther): Promise<void> {
    this.#stop();
    const { whole } = runs.kept!;
    const { keptId = 0 } = other;
    const branch = runsOf(whole)[keptId - 1];
    // The other run takes the place of that branch, so it must have all its actions.
    if (branch && continues(other.whole.run, branch)) this.#keptId = keptId;
    await this.#start(other, whole.run.config!, []);
  }

  async #start({ whole, isFork }: KeptOther, own: Config, without: readonly string[]): Promise<void> {
    const { run, branches } = whole;
    const commands = (): string => formatList(without.map((name) => t("the {name} command", { name })));
    this.#titles = {
      own: () => capitalize(describeOwnSettings(own, run.config!)) || (without.length > 0 ? t("Without {commands}", { commands: commands() }) : t("This run")),
      other: () => capitalize(describeOwnSettings(run.config!, own)) || (without.length > 0 ? t("With {commands}", { commands: commands() }) : t("The other run")),
    };
    this.#isFork = isFork;
    this.#run = onScreen.runsBegun;
    const other = (this.#other = new Simulation(this.#newViewer()));
    other.start();
    const reply = await other.send({ case: "reset", value: { run, branches: branches?.list, restorePosition: branches !== undefined } });
    if (reply?.failure === "") await other.completeRestore(whole, undefined);
    if (other !== this.#other) return;
    if (!reply || reply.failure) {
      notices.error(() => reply ? toSentence(fromCore(reply.failure)) : t("The other run could not be started."));
      this.#stop();
      return;
    }
    this.#begin();
  }

  /** Ends the comparison. The other run is kept as a branch if it can be. */
  async close(): Promise<void> {
    const turn = this.#turn;
    await this.#keep();
    if (turn === this.#turn) this.#end();
  }

  /** Continues with the other run instead of the session's own one: as a branch, or else as a run of its own. */
  async continueWithOther(): Promise<void> {
    const { signal } = onScreen;
    const { nowMicros } = this;
    const id = await this.#keep();
    const other = this.#other?.wholeRun;
    if (signal.aborted || !other) return;
    if (id === 0) {
      const options = { branches: other.branches, about: { ...runs.kept?.about, origin: this.title }, isWork: runs.kept?.isWork };
      return void (await holdActions(runs.open(other.run, { ...options, sentence: () => t("The other run is open.") })));
    }
    this.#end();
    await playback.switchBranch(id);
    if (!signal.aborted) playback.seekTime(nowMicros);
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
    // An action in the past starts a branch of the other run, which must not take the place of the one that is kept.
    if (this.state.status?.actionsAhead) this.#keptId = 0;
    const [there, own] = other === this.#other ? await Promise.all([other.send(command(this.state.cluster)), here?.()]) : [null];
    this.#acting--;
    this.#save(there?.failure === "" && own?.failure !== "");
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
    if (this.#run !== onScreen.runsBegun) this.#stop();
    else if (this.open) this.#moving ??= this.#move();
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
    this.#end();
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
      beforeOpen: () => this.#stop(),
      get operations() {
        return other()?.operations.filter((o) => o.workloadClient === 0);
      },
    });
    this.#kept = runs.kept;
    this.#save();
    this.follow(onScreen.nowMicros);
  }

  /** isOnlyThere: the other run has just got an action that the session's run has not. */
  #save(isOnlyThere = false): void {
    const { record } = this;
    if (record) this.#kept?.setOther(record, isOnlyThere);
  }

  get record(): KeptOther | undefined {
    const whole = this.#other?.wholeRun;
    return whole ? { whole, isFork: this.#isFork, keptId: this.#keptId } : undefined;
  }

  /** Ends the comparison for good. If the other run has actions that the session's run lacks, it becomes one of the user's runs. */
  #end(): void {
    const { kept } = runs;
    this.#stop();
    kept?.update();
    if (kept?.other && !hasActionsOf(kept.whole, kept.other.whole)) {
      void new KeptRun(kept.other.whole, { ...kept.about, name: "", origin: t("The other run") }).save(true);
      notices.inform(() => t("The other run has actions of its own, so it is now among your runs."));
    }
    kept?.setOther(undefined);
  }

  /** Takes the other run off the stage. It stays saved with the session's run. */
  #stop(): void {
    this.#save();
    this.#kept = null;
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
    this.#save();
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
// Whichever part of the page shows the other run, it moves in step with the page's own.
$effect.root(() => {
  $effect(() => {
    if (!comparison.open || !onScreen.status) return;
    const { nowMicros } = onScreen;
    untrack(() => comparison.follow(nowMicros));
  });
});
