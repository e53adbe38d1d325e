/** A second run beside the one that the session shows. It is always at the same time. */
import { clone, create } from "@bufbuild/protobuf";
import type { Action } from "../../model/actions/builders";
import { describeFirstDifference, describeOutcomes, describeOwnSettings, outcomeOf } from "../../model/comparison/comparison";
import { capitalize, formatList, toSentence } from "../../model/format";
import type { HistoryEvent } from "../../model/history/historyEvent";
import { applyFrame, noSessionState, type SessionState } from "../../model/history/sessionState";
import { ConfigSchema, RunSchema, type Config, type Run } from "../../pb/sessionpb/v1/run_pb";
import { StepUnit } from "../../pb/sessionpb/v1/session_pb";
import type { EventLog } from "../../source/events/eventLog";
import { Simulation } from "../../source/simulation/simulation";
import type { Viewer } from "../../source/source";
import type { Extension } from "../session/activity";
import { session } from "../session/session.svelte";
import { Reading } from "./reading";

interface Difference {
  readonly sentence: string;
  /** When the runs begin to differ. */
  readonly micros: number;
}

/** The other run is kept as a branch when nothing has moved for this long. */
const restMillis = 400;

export class Comparison {
  /** The component that shows it. */
  view: Extension["beside"];
  #remove = () => {};
  /** What the other run shows. */
  state = $state.raw<SessionState>(noSessionState);
  /** What is special about the session's run and about the other one. */
  ownTitle = $state("");
  title = $state("");
  difference = $state.raw<Difference | null>(null);
  #other = $state.raw<Simulation | null>(null);
  /** Both runs have the same past. */
  #isFork = false;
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
  #moving = false;
  /** Increases when a comparison ends. */
  #turn = 0;

  readonly open = $derived(this.#other !== null && this.state.status !== null);
  readonly nowMicros = $derived(Number(this.state.status?.nowMicros ?? 0n));

  /** For the next simulation. What an earlier one still sends has no effect. */
  #newViewer(): Viewer {
    const turn = this.#turn;
    const isCurrent = () => turn === this.#turn;
    session.signal.addEventListener("abort", () => isCurrent() && this.#stop());
    const update = (state: SessionState) => (isCurrent() ? (this.state = state) : noSessionState);
    return {
      frame: (frame, reset, at) => update(applyFrame(this.state, frame, reset, at)),
      update: (known) => update({ ...this.state, ...known }),
      condition: (condition) => {
        if (condition.kind !== "failed" || !isCurrent()) return;
        session.notice = { tone: "bad", sentence: `The other run has ended. ${condition.sentence}` };
        this.#stop();
      },
      replayed: () => {},
    };
  }

  /** Two runs that are the same until the user does something in one of them. */
  async tryBoth(): Promise<void> {
    await this.#fork("The other run");
  }

  async withBranch(branchId: number, name: string): Promise<void> {
    const other = await this.#fork(name);
    await other?.send({ case: "switchBranch", value: { branchId } });
    if (other && other === this.#other) this.#begin();
  }

  /** The same actions at the same times, with other settings. change: changes the configuration of this run. */
  async withSettings(change: (config: Config) => void): Promise<void> {
    const run = await session.exportRun();
    if (!run?.config) return;
    const config = clone(ConfigSchema, run.config);
    change(config);
    const actions = run.actions.map((a) => ({ ...a, byTime: true }));
    await this.withRun(create(RunSchema, { version: run.version, config, actions }), run.config);
  }

  /** Compares with any run. own: the configuration of the session's run. without: commands that only the other run has. */
  async withRun(run: Run, own: Config, without: readonly string[] = []): Promise<void> {
    this.#stop();
    const left = formatList(without.map((name) => `"${name}"`));
    this.ownTitle = capitalize(describeOwnSettings(own, run.config!)) || (left ? `Without ${left}` : "This run");
    this.title = capitalize(describeOwnSettings(run.config!, own)) || (left ? `With ${left}` : "The other run");
    this.#isFork = false;
    this.#run = session.runs;
    const other = (this.#other = new Simulation(this.#newViewer()));
    other.start();
    const reply = await other.send({ case: "reset", value: { run } });
    if (other !== this.#other) return;
    if (!reply || reply.failure) {
      session.notice = { tone: "bad", sentence: reply ? toSentence(reply.failure) : "The other run could not be started." };
      this.#stop();
      return;
    }
    this.#begin();
  }

  /** Ends the comparison. What has happened in the other run is kept as a branch, if it is one of this run. */
  async close(): Promise<void> {
    await this.#keep();
    this.#stop();
  }

  /** Continues with the other run instead of the session's own one. */
  async continueWithOther(): Promise<void> {
    const { nowMicros } = this;
    const id = await this.#keep();
    const reply = id === 0 ? await this.#other?.send({ case: "exportRun", value: {} }) : null;
    this.#stop();
    if (id > 0) {
      await session.switchBranch(id);
      session.seekTime(nowMicros);
    } else if (reply?.result.case === "run") await session.reset(reply.result.value, { restorePosition: true, keepPrevious: true });
  }

  /** Carries out an action in the other run. */
  async act(action: Action): Promise<void> {
    const reply = await this.#other?.send({ case: "act", value: { action } });
    if (reply?.failure) session.notice = { tone: "bad", sentence: `In the other run: ${toSentence(reply.failure)}` };
    this.follow(session.nowMicros);
  }

  /** Brings the other run to a time, and looks for the first difference. */
  follow(micros: number): void {
    this.#wantedMicros = micros;
    clearTimeout(this.#resting);
    // The user goes on with the branch, so it no longer belongs to the other run.
    if (session.status?.branchId === this.#keptId) this.#keptId = 0;
    if (this.#run !== session.runs) this.#stop();
    else if (this.open && !this.#moving) void this.#move();
  }

  async #move(): Promise<void> {
    this.#moving = true;
    for (let other = this.#other; other && other === this.#other && this.nowMicros !== this.#wantedMicros; ) {
      const micros = this.#wantedMicros;
      const nowMicros = BigInt(Math.round(micros));
      const seq = other.events?.seqAt(micros) ?? 0;
      const isKnown = seq > 0 && (micros < this.nowMicros || seq < Number(this.state.status!.headSeq));
      const reply = await other.send(isKnown ? { case: "seek", value: { seq: BigInt(seq), nowMicros } } : { case: "step", value: { unit: StepUnit.TIME, nowMicros } });
      if (!reply || reply.failure) break;
      this.#updateDifference();
    }
    this.#moving = false;
    if (!this.open) return;
    this.#updateDifference();
    // It is there again after a reload.
    if (this.difference && !session.playing) this.#resting = window.setTimeout(() => !session.playing && void this.#keep(), restMillis);
  }

  /** What has come of the difference by now, in a sentence. */
  readonly outcome = $derived.by(() => {
    if (!this.open || !this.difference || this.nowMicros < this.difference.micros) return "";
    const of = ({ cluster, history }: Pick<SessionState, "cluster" | "history">) => {
      const operations = history.operations.filter((o) => o.operation.startedMicros >= this.#sinceMicros && o.endedSeq > 0 && o.endedSeq <= cluster.seq);
      return outcomeOf(cluster, session.regionId, operations.map((o) => o.operation));
    };
    return describeOutcomes(of(session), of(this.state));
  });

  async #fork(title: string): Promise<Simulation | null> {
    this.#stop();
    const { runs } = session;
    const turn = this.#turn;
    await session.paused();
    const other = (await session.simulation?.fork(this.#newViewer())) ?? null;
    if (turn !== this.#turn || runs !== session.runs) {
      other?.stop();
      return null;
    }
    Object.assign(this, { title, ownTitle: "This run" });
    this.#other = other;
    this.#isFork = true;
    this.#begin();
    return other;
  }

  #begin(): void {
    this.#run = session.runs;
    this.#branches = "";
    this.#remove();
    const act: Extension["act"] = (action, send) => {
      void this.act(action);
      return send();
    };
    this.#remove = session.use({ beside: this.view, act });
    this.follow(session.nowMicros);
  }

  #stop(): void {
    this.#turn++;
    clearTimeout(this.#resting);
    this.#keptId = 0;
    this.#other?.stop();
    this.#other = null;
    this.state = noSessionState;
    this.difference = null;
    this.#remove();
  }

  /** Keeps the other run as a branch of this one, unless it is one already. Returns the branch, or 0 if it is another run. */
  async #keep(): Promise<number> {
    const other = this.#other;
    if (!this.#isFork || !other) return 0;
    await session.paused();
    // Once both have replied, they are idle.
    if (!(await session.exportRun()) || !(await other.send({ case: "exportRun", value: {} })) || other !== this.#other || session.playing) return 0;
    const main = session.simulation!;
    const { there } = this.#logs!;
    const actionsOf = (simulation: Simulation, branchId: number) => simulation.known!.run.run(branchId)!.actions.length;
    const actions = actionsOf(other, this.state.status!.branchId);
    const same = main.known!.run.known.find((b) => {
      const common = b.log.lastCommonSeq(there, there.startSeq);
      // One of them may have gone on for longer, but only without other actions.
      return b.id !== this.#keptId && (common >= there.lastSeq || (common >= b.log.lastSeq && actionsOf(main, b.id) >= actions));
    });
    if (same) return same.id;
    return (this.#keptId = main.adopt(other, this.#keptId));
  }

  get #logs(): { readonly here: EventLog; readonly there: EventLog } | null {
    const logOf = (simulation: Simulation | null | undefined) => {
      const { run, state } = simulation?.known ?? {};
      return run?.branch(state?.status?.branchId ?? 0)?.log;
    };
    const [here, there] = [logOf(session.simulation), logOf(this.#other)];
    return here && there ? { here, there } : null;
  }

  #updateDifference(): void {
    const logs = this.#logs;
    const branches = `${session.status?.branchId} ${this.state.status?.branchId}`;
    if (branches !== this.#branches) {
      this.#branches = branches;
      // The first event has the configuration.
      const seq = logs ? logs.here.lastCommonSeq(logs.there, Math.max(1, logs.here.startSeq, logs.there.startSeq)) : 0;
      this.#reading = logs ? [new Reading(logs.here, seq), new Reading(logs.there, seq)] : [];
      this.difference = null;
    }
    while (!this.difference && logs) {
      const [a, b] = this.#reading.map((r) => r.next());
      const isKnown = (event: HistoryEvent | undefined) => event !== undefined && event.timeMicros <= this.nowMicros;
      if (!isKnown(a) && !isKnown(b)) return;
      // The session's run can stop between events that happen at the same time.
      const hasSameActions = session.status?.actions === this.state.status?.actions;
      if ((!a || !b) && hasSameActions && (a ?? b)!.timeMicros === this.nowMicros) return;
      if (a && b && a.timeMicros === b.timeMicros && a.description === b.description) {
        for (const reading of this.#reading) reading.skip();
        continue;
      }
      const micros = Math.min(a?.timeMicros ?? Infinity, b?.timeMicros ?? Infinity);
      this.#sinceMicros = micros;
      this.difference = { sentence: describeFirstDifference(a, b), micros };
    }
  }
}

export const comparison = new Comparison();
