/**
 * Plays a lesson on a simulated cluster, in the page or in a test. Where a step ends depends only on the lesson, not on how fast or in
 * how many pieces it is played.
 */
import { fromCore, t, type Wording } from "../i18n";
import { commandActions } from "../model/command/commandActions";
import type { CommandLimits } from "../model/command/limits";
import { limitsOf } from "../model/command/limitsOf";
import { parseCommand } from "../model/command/parseCommand";
import { toSentence } from "../model/words/format";
import type { Action, Run } from "../pb/sessionpb/v1/run_pb";
import { Pace, type Reply, type WatchMet } from "../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../source/source";
import { continuesLesson, isSamePosition, readersActions } from "./attempt";
import type { Lesson, Mistake, ScriptLine, Step, Task } from "./lesson";
import { LessonRuns, type LessonCluster, type OwnAttempt } from "./lessonRuns";
import { TaskAttempt } from "./taskAttempt";
import { taskRefusal } from "./taskRules";

const scriptWatch = 1;

const actionsIn = (run: Run | undefined): number => run?.actions.length ?? 0;

/** The step from which a lesson has to be played to get to another: the latest scene after which no step refers to one before it. */
function firstNeeded(steps: readonly Step[], index: number): number {
  let earliest = index;
  for (let at = steps.length - 1; at > 0; at--) {
    const { scene, script, task } = steps[at];
    const lines = [scene?.script ?? [], script, task?.solution ?? [], ...(task?.wrong ?? [])].flat();
    const referred = [scene?.repeats?.step, scene?.repeats?.from, ...lines.map((line) => (line.kind === "back" ? line.step : undefined))];
    for (const number of referred) if (number) earliest = Math.min(earliest, number - 1);
    if (scene && at <= earliest) return at;
  }
  return 0;
}

export class LessonPlayer {
  /** An editor replaces it by a version that has other words, but plays the same. */
  lesson: Lesson;
  /** The current step, from 0. */
  stepIndex = 0;
  /** The step's script is being carried out. */
  running = false;
  /** Resolves when the cluster is where the step ends. */
  arrived: Promise<void> = Promise.resolve();
  /** The answers chosen for the step's question, from 0; null: none yet, and empty: "I don't know". */
  chosen: readonly number[] | null = null;
  /** How many of the task's hints are shown. */
  hints = 0;
  /** null unless the step is a task that has begun. */
  taskAttempt: TaskAttempt | null = null;
  /** The reader has acted, or let time pass, since the step ended. */
  wandered = false;
  /** What went wrong, in a sentence. The lesson goes on. */
  mistake: Mistake | null = null;
  /** All that has gone wrong so far, in any step. */
  readonly mistakes: Mistake[] = [];
  /** The number of actions since the task began. */
  actions = 0;
  /** How many of them there were when the task was solved. */
  actionsToSolve = 0;
  /** Why the task did not allow a command of an attempt, which was therefore left out; "" if it allowed all of them. */
  refusal = "";

  /** The attempt at the task continues an earlier one. */
  isResumed = false;

  /** Is asked for an attempt to continue when the reader comes to a task. ofLesson: the run with which the task begins. */
  earlierAttempt?: (ofLesson: Run) => Promise<OwnAttempt | null>;
  /** Called after a line has acted on a single message, which it names by its number. */
  onMessageCommand?: (line: Pick<ScriptLine, "line" | "text">) => Promise<void>;

  /** The answers given so far, by step. A step that the reader returns to shows its answer again. */
  readonly answers = new Map<number, readonly number[]>();

  readonly #cluster: LessonCluster;
  readonly #changed: () => void;
  /** Carries out everything at once, as tests do. */
  readonly #instantly: boolean;
  readonly #runs: LessonRuns;
  /** Playback of the current line was asked to end at once. */
  #hurried = false;
  #waiting: ((met: WatchMet | null) => void) | null = null;
  #attempting = false;
  /** The cluster may still have the watches of a task. */
  #watchesTask = false;
  #target = 0;
  /** Increases whenever another step begins, so that what an earlier one still waits for has no effect. */
  #turn = 0;
  /** How many of the reader's actions are on their way. */
  #acting = 0;

  constructor(lesson: Lesson, cluster: LessonCluster, changed: () => void, options: { readonly instantly?: boolean } = {}) {
    this.lesson = lesson;
    this.#cluster = cluster;
    this.#changed = changed;
    this.#instantly = options.instantly ?? false;
    this.#runs = new LessonRuns(cluster, {
      turn: () => this.#turn,
      isInStep: () => this.running && !this.wandered,
      send: (command, line = this.step.line) => this.#send(line, command),
      report: (line, sentence) => this.#report(line, sentence),
    });
  }

  get step(): Step {
    return this.lesson.steps[this.stepIndex];
  }

  get solved(): boolean {
    return this.taskAttempt?.solved ?? false;
  }

  /** A script, such as the task's solution, has acted in the reader's place. */
  get isShown(): boolean {
    return this.#attempting;
  }

  /** The run where the step's task begins; undefined before that. */
  get taskStart(): Run | undefined {
    return this.taskAttempt ? this.#runs.ends[this.stepIndex].run : undefined;
  }

  /** See LessonRuns.otherRun. */
  get otherRun(): Run | undefined {
    return this.#runs.otherRun;
  }

  /** What otherRun was when the step's task began. */
  get otherRunAtStart(): Run | undefined {
    return this.#runs.ends[this.stepIndex]?.otherRun;
  }

  /** An action of the reader has yet to reach a run. */
  get isActing(): boolean {
    return this.#acting > 0;
  }

  get atEnd(): boolean {
    return this.stepIndex === this.lesson.steps.length - 1;
  }

  /** The reader can go on: there is no question without an answer, except in homework. */
  get canContinue(): boolean {
    return !this.atEnd && (!this.step.question || this.chosen !== null || this.lesson.isHomework);
  }

  /** Begins the lesson, or continues at a step, which counts from 0. */
  async start(stepIndex = 0): Promise<void> {
    await this.#enterAll(0, stepIndex);
  }

  /** The step that the player is at, or is on its way to. */
  get target(): number {
    // A page shows a step's text before the player starts.
    return Math.max(this.#target, this.stepIndex);
  }

  /** The steps before the target are still being played. */
  get isOnItsWay(): boolean {
    return this.stepIndex !== this.target;
  }

  /** Goes to a step, whether or not the reader has finished the current one. */
  async goTo(stepIndex: number): Promise<void> {
    if (stepIndex === this.#target) return;
    if (stepIndex < this.stepIndex) await this.#goBack(stepIndex);
    else await this.#enterAll(this.running ? this.stepIndex : this.stepIndex + 1, stepIndex);
  }

  /** Enters several steps, of which only the last is shown. */
  async #enterAll(first: number, last: number): Promise<void> {
    // A reader should not wait for clusters that no longer matter.
    const from = this.#instantly ? first : Math.max(first, firstNeeded(this.lesson.steps, last));
    for (let i = from; i < last; i++) {
      const entered = this.#enter(i, true);
      const turn = this.#turn;
      this.#target = last;
      await entered;
      if (turn !== this.#turn) return;
    }
    await this.#enter(last);
  }

  /** Goes to the next step. While a step is still being shown, that step ends at once instead. */
  async next(): Promise<void> {
    if (this.running) await this.#hurry();
    else if (this.canContinue) await this.#enter(this.stepIndex + 1);
  }

  /** Shows the cluster as it was at the end of the previous step. */
  async back(): Promise<void> {
    if (this.stepIndex > 0) await this.#goBack(this.stepIndex - 1);
  }

  /** A step that was left out on the way to a later one has to be played first. */
  #goBack(index: number): Promise<void> {
    return this.#runs.ends[index] ? this.#revisit(index) : this.#enterAll(0, index);
  }

  /** Returns to the end of the current step after the reader has tried something else. */
  async returnToLesson(): Promise<void> {
    await this.#revisit(this.stepIndex, { afresh: true });
  }

  choose(answers: readonly number[]): void {
    this.chosen = answers;
    this.answers.set(this.stepIndex, answers);
    this.#changed();
  }

  showHint(): void {
    this.hints = Math.min(this.hints + 1, this.step.task?.hints.length ?? 0);
    this.#changed();
  }

  /** Starts the task again and shows its solution. */
  async showSolution(): Promise<void> {
    const { task } = this.step;
    if (task) await this.attempt(task.solution);
  }

  /** Starts the task again and carries out some commands. */
  async attempt(script: readonly ScriptLine[]): Promise<void> {
    await this.returnToLesson();
    const turn = this.#turn;
    this.taskAttempt?.end();
    this.running = this.#attempting = true;
    this.#changed();
    await this.#runScript(script, turn, this.#instantly);
    if (turn !== this.#turn) return;
    this.#cluster.holdPicture?.(false);
    this.running = false;
    this.#changed();
  }

  /** Begins the task with an attempt that continues the lesson's run. If the core refuses that, the task begins afresh. */
  async #resume(task: Task, attempt: OwnAttempt, turn: number): Promise<void> {
    this.#cluster.holdPicture?.(true);
    const { run, start } = attempt;
    const ofLesson = this.#runs.ends[this.stepIndex].run;
    const isResumed = await this.#runs.restoreAttempt(this.stepIndex, attempt);
    if (turn !== this.#turn) return;
    if (isResumed) {
      this.actions = readersActions(ofLesson, run).filter((index) => index >= start.actionsDone).length;
      this.wandered = !isSamePosition(start, run) || actionsIn(attempt.other) !== actionsIn(attempt.otherAtStart);
    }
    // The reader's next command waits for the task to begin, so it reaches both runs.
    await this.#runs.compare();
    if (turn !== this.#turn) return;
    this.isResumed = isResumed;
    await this.#newAttempt(task).resume(this.actions > 0 && this.actions === task.rules.commandsMax);
    if (turn === this.#turn) this.#cluster.holdPicture?.(false);
  }

  /**
   * Why the current task does not allow a command's actions; null if it does. The caller then
   * carries each out with act.
   */
  admit(...actions: readonly Action[]): Wording | null {
    // What happens on the way to a step is not the reader's, and would be lost there.
    if (this.isOnItsWay) return () => t("The lesson is still on its way to this step. Try again in a moment.");
    const { task } = this.step;
    if (!task) return null;
    const isBeforeTask = this.taskAttempt !== null && this.#cluster.state.status!.seq < this.#runs.ends[this.stepIndex].seq;
    if (isBeforeTask) return () => t("You have gone back to before the task began. Go forward again to act.");
    const done = this.taskAttempt ? this.actions : 0;
    const limits = this.#limits;
    const refusal = (): string => taskRefusal(task.rules, actions, done, limits);
    return refusal() ? refusal : null;
  }

  /** Carries out an action of the reader, and shows what comes of it. send: gives it to the cluster. */
  async act(action: Action, send: () => Promise<Reply | null>): Promise<Reply | null> {
    const { task } = this.step;
    const turn = this.#turn;
    const isEarly = task !== null && !this.taskAttempt;
    if (isEarly) await Promise.all([this.running && this.#hurry(), this.arrived]);
    // An earlier attempt that has come back meanwhile may have used up the commands.
    if (turn !== this.#turn || (isEarly && this.admit(action))) return null;
    const attempt = this.#attempting || this.taskAttempt?.isOver ? null : this.taskAttempt;
    this.actions++;
    this.#acting++;
    this.wandered = this.#runs.readerActed = true;
    this.#changed();
    const sendAndNote = async (): Promise<Reply | null> => {
      const sent = await send();
      if (turn === this.#turn) await this.#runs.noteOtherRun();
      return sent;
    };
    const acted = attempt?.act(action, sendAndNote, this.actions === task?.rules.commandsMax) ?? sendAndNote();
    const reply = await acted.finally(() => this.#acting--);
    if (turn !== this.#turn) return reply;
    if (!reply || reply.failure) this.actions--;
    else if (!attempt && !this.#cluster.state.status?.playing) await this.#cluster.play();
    this.#changed();
    return reply;
  }

  get #limits(): CommandLimits {
    const { cluster, hello } = this.#cluster.state;
    return limitsOf(cluster, hello);
  }

  /** What a command would do now. mistake: why it would do nothing, in a sentence. */
  parse(command: string): { readonly actions: readonly Action[]; readonly mistake: Wording | null } {
    const { cluster } = this.#cluster.state;
    const limits = this.#limits;
    const parsed = parseCommand(command, limits);
    const actions = commandActions(parsed, cluster, limits.regionSelected);
    if (actions.length > 0) return { actions, mistake: null };
    const mistake = (): string => {
      // The parser words its result in the current language.
      const worded = parseCommand(command, limits);
      if (worded.kind === "invalid") return worded.sentence;
      return t('"{command}" does nothing in a lesson', { command });
    };
    return { actions, mistake };
  }

  /** The cluster reports that a watch has ended. */
  watchMet(met: WatchMet): void {
    if (met.id === scriptWatch) this.#waiting?.(met);
    else if (this.taskAttempt) {
      if (!this.solved) this.actionsToSolve = this.actions;
      this.taskAttempt.watchMet(met);
      this.wandered ||= !this.running && this.#cluster.state.status?.seq !== this.#runs.ends[this.stepIndex].seq;
      this.#changed();
    }
  }

  /** Stops what the current step still waits for. */
  stop(): void {
    this.#turn++;
    this.taskAttempt?.end();
    this.#waiting?.(null);
    this.#waiting = null;
  }

  #enter(index: number, unseen = this.#instantly): Promise<void> {
    return (this.arrived = this.#playStep(index, unseen));
  }

  async #playStep(index: number, unseen: boolean): Promise<void> {
    const turn = this.#begin(index);
    const { scene, script, task } = this.step;
    this.running = script.length > 0 || scene !== null;
    this.#changed();
    // Before the first scene, there is no run to remember.
    if (!this.lesson.steps.slice(0, index + 1).some((step) => step.scene)) return;
    if (scene || unseen) this.#cluster.holdPicture?.(true);
    if (scene) await this.#startScene(scene, turn);
    else if (script.length > 0 || this.#beginsAfresh(index)) await this.#runs.restore(index - 1);
    await this.#runScript(script, turn, unseen);
    if (turn !== this.#turn) return;
    if (!unseen) this.#cluster.holdPicture?.(false);
    this.actions = 0;
    if (!(await this.#runs.noteEnd(index)) || turn !== this.#turn) return;
    if (task) await (unseen ? this.#beginTask(task) : this.#continueTask(task, turn));
    if (turn !== this.#turn) return;
    this.running = false;
    this.#changed();
  }

  /** A step does not begin with what the reader has tried before it, unless the lesson asked for that. */
  #beginsAfresh(index: number): boolean {
    const { task, typed } = this.lesson.steps[index - 1] ?? {};
    return !task && !typed;
  }

  /** Shows a step that has already been played, without playing it again. afresh: its task does not continue an earlier attempt. */
  async #revisit(index: number, { afresh = false } = {}): Promise<void> {
    const turn = this.#begin(index);
    // The picture goes back at once, but the core may take long to follow.
    this.#changed();
    this.arrived = this.#runs.restore(index).then(async () => {
      if (turn === this.#turn) this.#cluster.holdPicture?.(false);
      const { task } = this.step;
      if (turn === this.#turn && task && this.#runs.ends[index]) await (afresh ? this.#beginTask(task) : this.#continueTask(task, turn));
    });
    await this.arrived;
    this.#changed();
  }

  #begin(index: number): number {
    this.stop();
    if (this.#watchesTask) void this.#cluster.send({ case: "setWatches", value: {} });
    if (index !== this.stepIndex) this.hints = 0;
    this.#target = index;
    Object.assign(this, { stepIndex: index, running: false, chosen: this.answers.get(index) ?? null, taskAttempt: null, wandered: false, mistake: null, actions: 0, refusal: "" });
    this.#hurried = this.#attempting = this.#watchesTask = this.isResumed = false;
    return this.#turn;
  }

  async #startScene(scene: NonNullable<Step["scene"]>, turn: number): Promise<void> {
    if (!(await this.#runs.startScene(scene, this.stepIndex, this.lesson))) return;
    await this.#runScript(scene.script, turn, true);
    if (turn === this.#turn) await this.#runs.compare();
  }

  #newAttempt(task: Task): TaskAttempt {
    this.#watchesTask = true;
    this.taskAttempt = new TaskAttempt(task, {
      cluster: this.#cluster,
      afterSeq: this.#runs.ends[this.stepIndex].seq,
      isTyped: this.step.typed !== "",
      isHomework: this.lesson.isHomework,
      actionsOf: (command) => this.parse(command).actions,
    });
    return this.taskAttempt;
  }

  /** Begins the task with the reader's earlier attempt, if there is one that fits. Meanwhile, the reader's commands wait. */
  async #continueTask(task: Task, turn: number): Promise<void> {
    const { run } = this.#runs.ends[this.stepIndex];
    const earlier = this.earlierAttempt ? await this.earlierAttempt(run) : null;
    if (turn !== this.#turn) return;
    if (!earlier || !continuesLesson(run, earlier)) return this.#beginTask(task);
    this.hints = Math.min(earlier.hints ?? 0, task.hints.length);
    const isUntouched = isSamePosition(run, earlier.run) && actionsIn(earlier.other) === actionsIn(this.otherRun);
    await (isUntouched ? this.#beginTask(task) : this.#resume(task, earlier, turn));
  }

  async #beginTask(task: Task): Promise<void> {
    if (!(await this.#newAttempt(task).begin())?.failure) return;
    // The reply does not say which of the conditions has the mistake.
    for (const { line, condition } of [...task.failures, { ...task.check, condition: task.check.text }]) {
      await this.#send(line, { case: "setWatches", value: { watches: [{ id: scriptWatch, condition }] } });
    }
  }

  async #runScript(script: readonly ScriptLine[], turn: number, unseen: boolean): Promise<void> {
    for (const line of script) {
      if (turn !== this.#turn) return;
      switch (line.kind) {
        case "command":
          await this.#runCommand(line);
          break;
        case "back":
          if (!this.#runs.ends[line.step - 1]) this.#report(line.line, t("no step before this one is step {step}", { step: line.step }));
          await this.#runs.restore(line.step - 1);
          break;
        case "wait":
          await this.#runUntil(line, `${line.micros / 1000} ms pass`, 0, unseen || line.hidden);
          break;
        case "until":
          await this.#runUntil(line, line.condition, line.microsMax, unseen || line.hidden);
      }
    }
  }

  async #runCommand({ line, text }: ScriptLine): Promise<void> {
    const { actions, mistake } = this.parse(text);
    if (mistake) this.#report(line, mistake());
    const refusal = this.#attempting && this.step.task ? taskRefusal(this.step.task.rules, actions, this.actions, this.#limits) : "";
    if (refusal) {
      this.refusal = refusal;
      return;
    }
    for (const action of actions) {
      this.actions++;
      const reply = await this.#send(line, { case: "act", value: { action } });
      if (reply?.failure === "" && "messageId" in action.action.value!) await this.onMessageCommand?.({ line, text });
    }
  }

  async #runUntil({ line }: ScriptLine, condition: string, microsMax: number, unseen: boolean): Promise<void> {
    const instantly = unseen || this.#hurried;
    this.#cluster.holdPicture?.(instantly);
    // While a solution is shown, the task is watched, too.
    const check = this.taskAttempt?.verdicts ?? [];
    const turn = this.#turn;
    const ended = new Promise<WatchMet | null>((resolve) => (this.#waiting = resolve));
    const watch = { id: scriptWatch, condition, pause: true, microsMax: BigInt(microsMax) };
    const watching = this.#send(line, { case: "setWatches", value: { watches: [...check, watch] } });
    // Without a watch, this would be refused, so both can be sent together.
    if (instantly) void this.#playInstantly();
    const reply = await watching;
    if (!reply || reply.failure || turn !== this.#turn) return;
    if (!instantly) await (this.#hurried ? this.#playInstantly() : this.#cluster.play());
    const met = await ended;
    if (turn !== this.#turn) return; // Another step may be waiting by now.
    this.#waiting = null;
    if (met?.expired) this.#report(line, t("this did not happen within {seconds} s: {condition}", { seconds: microsMax / 1e6, condition }));
  }

  async #hurry(): Promise<void> {
    this.#hurried = true;
    if (!this.#waiting) return;
    // To draw what is skipped would take much longer than to compute it.
    this.#cluster.holdPicture?.(true);
    await this.#playInstantly();
  }

  async #playInstantly(): Promise<void> {
    const turn = this.#turn;
    const reply = await this.#cluster.send({ case: "play", value: { pace: Pace.INSTANT } });
    // The reader has interrupted it, and must see where it has stopped.
    if (reply?.failure && turn === this.#turn) this.#cluster.holdPicture?.(false);
  }

  async #send(line: number, command: CommandInit): Promise<Reply | null> {
    const reply = await this.#cluster.send(command);
    if (reply?.failure) this.#report(line, fromCore(reply.failure));
    return reply;
  }

  #report(line: number, sentence: string): void {
    const mistake = { line, sentence: toSentence(sentence) };
    this.mistake ??= mistake;
    if (!this.mistakes.some((m) => m.line === line && m.sentence === mistake.sentence)) this.mistakes.push(mistake);
  }
}
