/** The page's one session: its state, and everything that the user can request. Views read it and call its methods. */
import { create } from "@bufbuild/protobuf";
import { fromCore, t } from "../../i18n";
import { type Action } from "../../model/actions/builders";
import { nameStores } from "../../model/describe/names";
import { joinSentences, toSentence } from "../../model/format";
import { matchesFilter, hasMessageEnded, filterEventsBefore, countFilteredEvents, groupsInDetail, type EventFilter } from "../../model/history/eventFilter";
import { eventAt, lastSeq, type HistoryEvent } from "../../model/history/history";
import { noSessionState, type SessionState } from "../../model/history/sessionState";
import { describeKeyRange, listRegions, type RegionView } from "../../model/regions";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { Capability, StepUnit, type Reply } from "../../pb/sessionpb/v1/session_pb";
import { describeNote, describeOtherVersion } from "../../source/runs/runFile";
import { Simulation } from "../../source/simulation/simulation";
import type { CommandInit, Condition, KnownEvents } from "../../source/source";
import { StateViewer, type Change } from "../../source/stateViewer";
import { simulatedWords, type Activity, type Extension } from "./activity";
import { announcer, announcementText, eventImportance, findMostImportant } from "./announcer.svelte";
import { closeDialogs } from "./dialogs.svelte";
import { lessonFocus } from "./lessonFocus.svelte";
import type { Notice } from "./notice";
import { preferences } from "./preferences.svelte";
import { speedIndexDefault, speedToProto, speeds } from "./playbackSpeeds";
import { reference } from "./reference.svelte";
import { sharedSelection } from "./sharedSelection.svelte";

const stepsToListedMax = 2000;
const listMillisMin = 250;
/** A run that takes longer than this to open can be stopped. */
const offerStopAfterMillis = 1_000;

const viewer = new StateViewer();
/** Until the first place has loaded. */
const nothingYet: Activity = { title: "", viewer, source: new Simulation(viewer), enter() {} };

class Session {
  #regionChosen = $state(0);
  #state = noSessionState;
  condition = $state.raw<Condition>({ kind: "loading" });
  notice = $state.raw<Notice | null>(null);
  speedIndex = $state(speedIndexDefault);
  /** The last event in the list. It follows seq, but during playback at a readable rate. */
  listSeq = $state(0);
  /** The user has stepped through the events from this one on. */
  #steppedFrom = $state(Infinity);
  /** The list also shows events of other regions. */
  allRegionsListed = $state(false);

  // The parts of the state. Each frame changes few of them, and Svelte only looks at what depends on those.
  cluster = $state.raw(noSessionState.cluster);
  history = $state.raw(noSessionState.history);
  checkResults = $state.raw(noSessionState.checkResults);
  status = $state.raw(noSessionState.status);
  branches = $state.raw(noSessionState.branches);
  hello = $state.raw(noSessionState.hello);
  runs = $state(0);
  nowMicros = $state(0);
  playing = $state(false);
  speedPpm = $state(0);
  fastForward = $state(false);
  headSeq = $state(0);
  inPast = $state(false);

  /** Increases when the source has read more of the run than the page shows. */
  #updates = $state(0);

  /** All regions, and the one that stage, diagram and inspector show. */
  regions = $derived<readonly RegionView[]>(listRegions(this.cluster));
  region = $derived<RegionView | undefined>(this.regions.find((r) => r.id === this.#regionChosen) ?? this.regions[0]);
  regionId = $derived(this.region?.id ?? 1);
  /** The events of the whole run; null at its start. A new object whenever there may be more of them. */
  run = $derived.by<{ readonly events: KnownEvents | null }>(() => {
    void this.status;
    void this.history;
    void this.#updates;
    return { events: this.knownEvents };
  });
  #regionListed = $derived(this.allRegionsListed || this.regions.length < 2 ? 0 : this.regionId);
  /** The event that a paused page shows, whether it matters or not. */
  #shownWhilePaused = $derived.by(() => {
    if (this.playing) return Infinity;
    const filter = { groups: groupsInDetail, regionId: this.#regionListed, detailedFrom: 0 };
    return filterEventsBefore(this.history, filter, this.listSeq, 1)[0]?.seq ?? Infinity;
  });
  /** A list of what matters also has the events that the user steps through. */
  eventFilter = $derived<EventFilter>({
    groups: preferences.eventGroups,
    regionId: this.#regionListed,
    detailedFrom: Math.min(this.#steppedFrom, this.#shownWhilePaused),
  });
  seq = $derived(this.cluster.seq);
  capabilities = $derived.by<ReadonlySet<Capability>>(() => {
    const all = new Set(this.hello?.capabilities ?? []);
    return all.has(Capability.PROPOSE) ? all.add(Capability.READ) : all;
  });
  config = $derived(this.cluster.config);

  activity = $state.raw(nothingYet);
  /** The state is a copy, because the end of an effect reads state as it was before. */
  readonly #used = new Set<Extension>();
  #extensions = $state.raw<readonly Extension[]>([]);
  /** The activity, and what adds to it. */
  parts = $derived<readonly Extension[]>([this.activity, ...this.#extensions]);
  words = $derived(this.activity.words ?? simulatedWords);
  holds = $derived(this.contributed("holds") ?? "");

  #leaving = new AbortController();
  /** Increases with each run that begins. A run that is replayed after a failure is still the same. */
  runNumber = $state(0);
  #runRequestedByUser = false;
  #listedMillis = -Infinity;
  /** The last action of the run that was skipped since the run was opened, in a sentence. */
  #skipped = "";
  /** The user has been told that the page forgets the oldest events of this run. */
  #saidForgetting = false;
  #waitingForHello: (() => void)[] = [];
  /** Ends the replay of a run that is being opened, where it has got to. */
  #stopOpening: (() => void) | null = null;

  get state(): SessionState {
    return this.#state;
  }

  #setState(state: SessionState): void {
    this.#state = state;
    const { history, checkResults, status, branches, hello, runs, headSteps } = state;
    let { cluster } = state;
    const shown = cluster.stores.filter((s) => s.up || !lessonFocus.hasLeft(s.id));
    if (shown.length < cluster.stores.length) cluster = { ...cluster, stores: shown };
    if (cluster.stores !== this.cluster.stores) nameStores(cluster.stores);
    Object.assign(this, { cluster, history, checkResults, status, branches, hello, runs });
    this.nowMicros = Number(status?.nowMicros ?? 0n);
    this.playing = status?.playing ?? false;
    this.speedPpm = Number(status?.speedPpm ?? 0n);
    this.fastForward = status?.fastForward ?? false;
    this.headSeq = Math.max(Number(status?.headSeq ?? 0n), cluster.seq);
    this.inPast = Number(status?.steps ?? 0n) < headSteps || (status?.actionsAhead ?? 0) > 0;
  }

  /** Resolves when the current source is ready, or the page has left it. */
  loaded(): Promise<void> {
    return this.state.hello ? Promise.resolve() : new Promise((resolve) => this.#waitingForHello.push(resolve));
  }

  /** Ends with the current activity. */
  get signal(): AbortSignal {
    return this.#leaving.signal;
  }

  /** Leaves the current activity, and enters another one. Only the router calls it. */
  show(activity: Activity): void {
    this.activity.viewer.changed = () => {};
    this.#leaving.abort();
    this.#leaving = new AbortController();
    for (const resolve of this.#waitingForHello.splice(0)) resolve();
    this.activity = activity;
    activity.viewer.changed = (change) => this.#receive(change);
    this.#setState(activity.viewer.state);
    this.condition = activity.viewer.lastCondition;
    this.listSeq = this.seq;
    this.notice = this.#stopOpening = null;
    this.#skipped = lessonFocus.typed = "";
    reference.shown = "none";
    sharedSelection.opened = 0;
    closeDialogs();
    announcer.clear();
    this.forgetRun();
    activity.enter(this.signal);
  }

  /** Adds to whatever the page shows, until the returned function is called. */
  use(extension: Extension): () => void {
    this.#extensions = [...this.#used.add(extension)];
    return () => this.#used.delete(extension) && (this.#extensions = [...this.#used]);
  }

  /** Reports whether the user has to stay with what the page shows, and says why. */
  isHeld(): boolean {
    if (this.holds) this.notice = { tone: "info", sentence: this.holds };
    return this.holds !== "";
  }

  contributed<Key extends keyof Extension>(key: Key): Extension[Key] {
    return this.parts.findLast((part) => part[key])?.[key];
  }

  /**
   * Reports whether the source lacks a capability, so that its controls can be hidden. While a simulation loads, it
   * lacks none.
   */
  lacks(capability: Capability): boolean {
    return (!this.activity.ownsRun || this.capabilities.size > 0) && !this.capabilities.has(capability);
  }

  can(capability: Capability): boolean {
    return this.condition.kind === "running" && this.capabilities.has(capability);
  }

  /** The events that the page can show at once. */
  get knownEvents(): KnownEvents | null {
    return this.activity.source.events;
  }

  // Time.

  play(): void {
    this.#steppedFrom = Infinity;
    void this.#send(...(this.playing ? [] : this.#watches()), { case: "play", value: speedToProto(speeds[this.speedIndex]) });
  }

  pause(): void {
    void this.#send({ case: "pause", value: {} });
  }

  /** Plays until a condition is true, or pauses whenever it becomes true. Resolves with null if it was refused. */
  async pauseWhen(text: string, once: boolean): Promise<number | null> {
    const { pauseConditions } = this.activity;
    if (!pauseConditions) {
      this.notice = { tone: "bad", sentence: t("In a lesson, only the lesson pauses at conditions.") };
      return null;
    }
    const { playing, signal } = this;
    const { list: before } = pauseConditions;
    const added = pauseConditions.add(text, once);
    const reply = await this.#send(pauseConditions.command);
    if (!reply || reply.failure) {
      pauseConditions.list = before;
      return null;
    }
    // It may have been true already.
    if (once && !playing && !signal.aborted && pauseConditions.list.includes(added)) void this.#send({ case: "play", value: speedToProto(speeds[this.speedIndex]) });
    return 0;
  }

  removePauseCondition(id: number): void {
    const pauseConditions = this.activity.pauseConditions!;
    pauseConditions.list = pauseConditions.list.filter((c) => c.id !== id);
    void this.#send(pauseConditions.command);
  }

  #watches(): CommandInit[] {
    const { pauseConditions } = this.activity;
    return pauseConditions?.list.length ? [pauseConditions.command] : [];
  }

  /** Pauses, and waits until nothing moves any more. */
  async paused(): Promise<void> {
    if (this.playing) await this.#send({ case: "pause", value: {} });
  }

  /** Pauses if the run is playing. The returned function continues it, unless another run has begun since. */
  pauseForNow(): () => void {
    if (!this.playing) return () => {};
    this.pause();
    const run = this.runNumber;
    return () => {
      if (this.runNumber === run && this.can(Capability.PLAY)) this.play();
    };
  }

  setSpeed(index: number): void {
    this.speedIndex = Math.max(0, Math.min(speeds.length - 1, index));
    if (this.playing) this.play();
  }

  /** Continues until the list of events has one more. */
  async nextEvent(): Promise<void> {
    const { seq: from, signal } = this;
    for (let i = 0; i < stepsToListedMax && !signal.aborted; i++) {
      const before = this.seq;
      const unit = preferences.eventGroups?.has("ticks") ? StepUnit.EVENT : StepUnit.EVENT_EXCEPT_TICK;
      await this.#step(unit);
      const event = eventAt(this.history, this.seq);
      if (event && matchesFilter(event, this.eventFilter)) break;
      if (this.seq === before) break;
    }
    if (this.seq !== from) this.#announceNow();
  }

  /** Goes back until the list of events has one less. */
  async previousEvent(): Promise<void> {
    const listed = this.filteredEventsBefore(this.seq);
    const current = listed[0];
    if (!current) return;
    // Without an earlier event in the list, go back by a single event.
    await this.#goTo(listed[1]?.seq ?? Math.max(1, current.seq - 1));
    this.#announceNow();
  }

  async tick(storeId = 0): Promise<void> {
    await this.#step(StepUnit.TICK, storeId);
    this.#announceNow();
  }

  /** Continues until a message of the current region is delivered or lost. */
  async nextMessage(): Promise<void> {
    const { signal } = this;
    for (let i = 0; i < stepsToListedMax && !signal.aborted; i++) {
      const before = this.seq;
      await this.#step(StepUnit.MESSAGE);
      if (this.seq === before || (this.regions.length < 2 || hasMessageEnded(this.history.events, before, this.regionId))) break;
    }
    this.#announceNow();
  }

  async nextInteresting(): Promise<void> {
    const from = this.seq;
    this.#steppedFrom = Infinity;
    const reply = await this.#pauseAndSend({ case: "step", value: { unit: StepUnit.INTERESTING } });
    if (reply?.failure) {
      const back = { label: t("Go back"), run: () => void this.seek(from) };
      this.notice = { tone: "info", sentence: toSentence(fromCore(reply.failure)), action: this.seq > from ? back : undefined };
      return;
    }
    this.#announceNow();
  }

  async seek(seq: number): Promise<void> {
    this.#steppedFrom = Infinity;
    await this.#goTo(seq);
    this.#announceNow();
  }

  /** Goes to a time, for example while the user drags the playhead. */
  seekTime(micros: number): void {
    const seq = this.knownEvents?.seqAt(micros);
    if (!seq) return;
    this.#steppedFrom = Infinity;
    // Nobody knows how much time can pass after the newest event.
    const nowMicros = seq < this.headSeq ? BigInt(Math.round(micros)) : 0n;
    void this.#pauseAndSend({ case: "seek", value: { seq: BigInt(seq), nowMicros } });
  }

  async first(): Promise<void> {
    await this.seek(1);
  }

  async newest(): Promise<void> {
    this.#steppedFrom = Infinity;
    await this.#send({ case: "pause", value: {} }, { case: "seek", value: { seq: 0n } });
    this.#announceNow();
  }

  async switchBranch(branchId: number): Promise<void> {
    await this.#pauseAndSend({ case: "switchBranch", value: { branchId } });
  }

  /** How many branches the user has not deleted. */
  get branchesTotal(): number {
    const labels = this.simulation?.known?.run.labels;
    return this.branches.filter((b) => b.id === this.status?.branchId || !labels?.get(b.id)?.deleted).length;
  }

  /** The simulation that is shown; null for a live cluster or a recording. */
  get simulation(): Simulation | null {
    const { source } = this.activity;
    return source instanceof Simulation ? source : null;
  }

  // Regions.

  showRegion(id: number): void {
    if (id === this.regionId || !this.regions.some((r) => r.id === id)) return;
    this.#regionChosen = id;
    // Messages and entries of another region are no longer visible; stores are.
    const kind = sharedSelection.selected.kind;
    if (kind === "message" || kind === "entry") sharedSelection.select({ kind: "none" });
  }

  /** In key order, starting again after the last. */
  showNextRegion(): void {
    const at = this.regions.findIndex((r) => r.id === this.regionId);
    const next = this.regions[(at + 1) % this.regions.length];
    if (!next || next.id === this.regionId) return;
    this.showRegion(next.id);
    announcer.announce(t("Now showing region {region}, {keyRange}.", { region: next.id, keyRange: describeKeyRange(next.region) }));
  }

  // Actions.

  /**
   * Sends an action. Resolves with the id of the started operation (0 for none), or with null if it was refused. onlyHere: not in a run
   * that is compared with this one.
   */
  async act(action: Action, onlyHere = false): Promise<number | null> {
    const refusal = this.parts.reduce((found, part) => found || (part.admit?.(action) ?? ""), "");
    if (refusal) {
      this.notice = { tone: "bad", sentence: refusal };
      return null;
    }
    const { seq: before, activity } = this;
    const send = () => this.#send({ case: "act", value: { action } });
    const reply = await ((onlyHere ? activity.act : this.contributed("act"))?.(action, send) ?? send());
    if (!reply || reply.failure) return null;
    if (this.simulation && !this.playing && !this.#announceImportant(before)) this.#announceNow();
    // In a lesson, the reader sees at once what comes of it.
    if (activity.guided && !this.playing) this.play();
    return reply.result.case === "act" ? Number(reply.result.value.operationId) : 0;
  }

  // Runs.

  /** Starts a run. The previous one can be restored from the notice, which otherwise says what the new run shows. */
  async reset(run: Run, options: { restorePosition?: boolean; play?: boolean; keepPrevious?: boolean; sentence?: string } = {}): Promise<void> {
    const { signal, activity } = this;
    if (options.keepPrevious && this.isHeld()) return;
    if (options.keepPrevious) this.contributed("userMoved")?.();
    this.#stopOpening?.();
    if (this.condition.kind === "failed") {
      this.#setState((activity.viewer.state = noSessionState));
      activity.source.restart();
    }
    await this.loaded();
    await activity.begun;
    const before = options.keepPrevious && this.headSeq > 0 ? await this.exportRun() : null;
    if (signal.aborted) return;
    const { runs, status } = this.state;
    const reply = await this.replaceRun(run, options.restorePosition === true, options.play === true);
    if (signal.aborted) return;
    if (reply?.failure && status && this.runs !== runs) {
      // The new run had begun. The core is back at the previous one, but the page needs its events again.
      await this.request({ case: "seek", value: { seq: 1n } });
      await this.request({ case: "seek", value: { seq: status.seq, nowMicros: status.nowMicros } });
    }
    if (reply?.failure || (!before && !options.sentence)) return;
    const opened = this.describeOpened(run);
    this.notice = {
      tone: "info",
      get sentence() {
        return joinSentences([options.sentence ?? t("A new run with seed {seed} has started.", { seed: run.config?.seed ?? 0n }), opened]);
      },
      get action() {
        return before ? { label: t("Restore the previous run"), run: () => void session.reset(before, { restorePosition: true }) } : undefined;
      },
      waits: before !== null && before.actions.length > 0,
    };
  }

  /** Restarts the run with the same seed and configuration, without its actions. */
  async restartRun(): Promise<void> {
    const { playing: play, signal } = this;
    // The configuration from the run's start, without faults that were added later.
    const run = (await this.exportRun()) ?? this.activity.source.knownPosition?.run;
    if (!signal.aborted) await this.reset(create(RunSchema, { config: run?.config ?? this.hello?.configDefault }), { keepPrevious: true, play });
  }

  async exportRun(): Promise<Run | null> {
    if (this.condition.kind !== "running") return null;
    const reply = await this.#send({ case: "exportRun", value: {} });
    return reply?.result.case === "run" ? reply.result.value : null;
  }

  async hash(): Promise<string> {
    const reply = await this.#send({ case: "getHash", value: {} });
    return reply?.result.case === "hash" ? reply.result.value.hash : "";
  }

  // The list of events.

  filteredEventsBefore(seq: number, max = 2, seqMin = 0): HistoryEvent[] {
    return filterEventsBefore(this.history, this.eventFilter, seq, max, seqMin);
  }

  filteredEventsTotal(seq: number): number {
    return countFilteredEvents(this.history, this.eventFilter, seq);
  }

  /** Sends a command; resolves with null if the source was gone before. The caller reports failures. */
  request(command: CommandInit): Promise<Reply | null> {
    return this.activity.source.send(command);
  }

  /** What the user should know about a run that has been opened; usually nothing. */
  describeOpened(run: Run): string {
    return joinSentences([describeOtherVersion(run, this.hello?.version ?? ""), this.#skipped, describeNote(run)]);
  }

  /** seq: the last event to show, if the run's position is in the middle of a step. */
  async replaceRun(run: Run, restorePosition: boolean, play: boolean, seq = 0n): Promise<Reply | null> {
    this.#skipped = "";
    this.#runRequestedByUser = true;
    const commands: CommandInit[] = [{ case: "reset", value: { run, restorePosition } }];
    if (seq > 0n) commands.push({ case: "seek", value: { seq } });
    if (play) commands.push(...this.#watches(), { case: "play", value: speedToProto(speeds[this.speedIndex]) });
    const { signal } = this;
    let stopped = false;
    const stop = () => {
      stopped = true;
      this.pause();
    };
    const offer: Notice = { tone: "info", sentence: t("This run is long, and is still being replayed."), action: { label: t("Stop here"), run: stop } };
    const timer = setTimeout(() => {
      if (!restorePosition || signal.aborted) return;
      this.notice = offer;
      this.#stopOpening = stop;
    }, offerStopAfterMillis);
    const reply = await this.#send(...commands);
    clearTimeout(timer);
    if (this.#stopOpening === stop) this.#stopOpening = null;
    if (stopped || this.notice === offer) this.notice = null;
    return stopped ? null : reply;
  }

  async #step(unit: StepUnit, storeId = 0): Promise<Reply | null> {
    this.#steppedFrom = Math.min(this.#steppedFrom, this.#shownWhilePaused);
    return this.#pauseAndSend({ case: "step", value: { unit, storeId: BigInt(storeId) } });
  }

  async #goTo(seq: number): Promise<void> {
    await this.#pauseAndSend({ case: "seek", value: { seq: BigInt(seq) } });
  }

  #pauseAndSend(command: CommandInit): Promise<Reply | null> {
    return this.playing ? this.#send({ case: "pause", value: {} }, command) : this.#send(command);
  }

  /** Sends several commands in one request. Returns the first failed reply, or else the last one; null if the page has left meanwhile. */
  async #send(...commands: CommandInit[]): Promise<Reply | null> {
    const { signal } = this;
    const replies = await Promise.all(commands.map((command) => this.activity.source.send(command)));
    if (signal.aborted) return null;
    const failed = replies.find((r) => r?.failure);
    if (failed) this.notice = { tone: "bad", sentence: toSentence(fromCore(failed.failure)), failure: failed.failure };
    return failed ?? replies[replies.length - 1];
  }

  #receive({ frame, reset, replayed }: Change): void {
    const { viewer, pauseConditions } = this.activity;
    const before = this.state;
    this.#setState(viewer.state);
    this.condition = viewer.lastCondition;
    if (replayed) this.notice = { tone: "info", sentence: t("The simulation stopped unexpectedly. It was replayed to the same event, and nothing is lost.") };
    if (!frame) return void this.#updates++;
    for (const met of frame.watchesMet) {
      const condition = pauseConditions?.met(met);
      if (condition) announcer.announce(t("Paused: {condition}.", { condition }));
      else this.activity.watchMet?.(met);
    }
    if (this.state.hello) for (const resolve of this.#waitingForHello.splice(0)) resolve();
    if (this.state.runs !== before.runs && this.#runRequestedByUser) this.forgetRun();
    // A reply to no command: an action of the run is no longer possible.
    const skipped = frame.replies.findLast((r) => r.commandId === 0n && r.failure !== "");
    if (skipped) {
      this.#skipped = toSentence(fromCore(skipped.failure));
      this.notice = { tone: "info", sentence: this.#skipped };
    }
    if (this.playing && !this.notice && !this.#saidForgetting && this.simulation?.events?.startSeq) {
      this.#saidForgetting = true;
      this.notice = { tone: "info", sentence: t("This run is long, so the timeline no longer shows its oldest events. The run and its link are still complete.") };
    }
    const now = performance.now();
    if (!this.playing || reset || now - this.#listedMillis > listMillisMin) {
      this.#listedMillis = now;
      this.listSeq = this.seq;
    }
    if (this.playing && this.seq > before.cluster.seq) this.#announceImportant(lastSeq(before.history));
  }

  /** Nothing that was selected or shown in the previous run exists in this one. */
  forgetRun(): void {
    this.#runRequestedByUser = this.#saidForgetting = false;
    this.runNumber++;
    this.#steppedFrom = Infinity;
    this.#regionChosen = 0;
    if (!this.activity.guided) sharedSelection.opened = 0;
    sharedSelection.select({ kind: "none" });
    sharedSelection.hover({ kind: "none" });
  }

  #announceNow(): void {
    const event = eventAt(this.history, this.seq);
    if (event) announcer.announce(announcementText(event, this.regions.length > 1));
  }

  /** Announces the most important event after seq, the newest of several; reports whether there was one. */
  #announceImportant(after: number): boolean {
    const best = findMostImportant(this.history.events, after);
    if (best) announcer.announce(announcementText(best, this.regions.length > 1), eventImportance(best));
    return best !== null;
  }
}

export const session = new Session();
