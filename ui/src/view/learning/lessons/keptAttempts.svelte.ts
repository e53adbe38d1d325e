/**
 * Saves the reader's attempts at tasks as they go. Each attempt is an entry of its own, so a new one never replaces another. Its id begins
 * with the task's fingerprint, so it is still found when the lesson has been reworded, or comes from a file instead of a link.
 */
import { readAttempt, readRun, writeAttempt, writeRun, type WrittenAttempt } from "../../../lesson/attempt";
import { taskFingerprint } from "../../../lesson/handIn/taskFingerprint";
import { hashText } from "../../../lesson/hashText";
import type { LessonPlayer } from "../../../lesson/lessonPlayer";
import type { OwnAttempt } from "../../../lesson/lessonRuns";
import { migrateAttempt } from "../../../lesson/migrateAttempt";
import { withUnseenSimulation } from "../../../lesson/unseenSimulation";
import { needsMigration } from "../../../model/runs/revision";
import type { Run } from "../../../pb/sessionpb/v1/run_pb";
import { migrateLessonWork, oldTaskId, openAttemptKey } from "../../../lesson/migrateLessonWork";
import { continues } from "../../../source/simulation/branchLists";
import { tabStorage } from "../../../source/storage";
import type { Entry } from "../../../source/work/database";
import { copyId, Item, listEntries, onLeaving, onWorkChanged } from "../../../source/work/work";
import { showMigration } from "../../session/migrationNotice.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";

export interface SavedAttempt extends OwnAttempt {
  readonly isSolved: boolean;
}

/** The value of an entry. */
interface Written extends WrittenAttempt {
  readonly hints?: number;
  readonly isSolved: boolean;
  readonly other?: string;
  readonly otherAtStart?: string;
}

function write(attempt: SavedAttempt): Written {
  const { hints, isSolved, other, otherAtStart } = attempt;
  return {
    ...writeAttempt(attempt),
    hints,
    isSolved,
    other: other && writeRun(other),
    otherAtStart: otherAtStart && writeRun(otherAtStart),
  };
}

/** Returns null for what is no attempt. An entry may come from a file. */
function read(written: Partial<Written> | undefined): SavedAttempt | null {
  const attempt = written && readAttempt(written);
  if (!attempt) return null;
  const [other, otherAtStart] = [written.other, written.otherAtStart].map(readRun).map((run) => (run?.config ? run : undefined));
  const hints = Number.isSafeInteger(written.hints) ? Math.max(0, written.hints!) : 0;
  return { ...attempt, hints, isSolved: written.isSolved === true, other, otherAtStart };
}

type Task = Pick<LessonPlayer, "lesson" | "stepIndex">;

/** An attempt is migrated to another revision, so its task keeps its id there. */
const taskId = ({ lesson, stepIndex }: Task): string => taskFingerprint(lesson, stepIndex, 0);
const taskOf = (entryId: string): string => entryId.split("~")[0];

// The tab has come here from another page, and not by a reload, so it no longer has an open attempt.
const [navigation] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
if (navigation?.type === "navigate") tabStorage.set(openAttemptKey, "");

/** The attempts at the tasks of the open lesson. */
export class KeptAttempts {
  /** The open attempt as it was when it solved the task; null if it has not. */
  solution = $state.raw<OwnAttempt | null>(null);
  /** The id of the open attempt. */
  openId = $state("");
  /** The ids that the open task has, and has had in 0.4. */
  #taskIds = $state.raw<readonly string[]>([]);
  #entries = $state.raw<readonly Entry<Written>[]>([]);
  /** The attempts at the open task in which the reader has done something, newest first. */
  readonly saved = $derived<readonly Entry<SavedAttempt>[]>(
    this.#entries.flatMap((entry) => {
      const value = entry.isWork && this.#taskIds.includes(taskOf(entry.id)) && read(entry.value);
      return value ? { ...entry, value } : [];
    }),
  );

  readonly #source: string | null;
  readonly #signal: AbortSignal;
  readonly #simulation = runs.simulation;
  #player: LessonPlayer | null = null;
  /** The attempt that #item belongs to. */
  #taskAttempt: LessonPlayer["taskAttempt"] = null;
  /** The entry that the player has been given to continue. */
  #earlier: Item<Written> | null = null;
  #item: Item<Written> | null = null;
  /** The open attempt as it was last seen, to tell whether it has changed. */
  #seen = "";
  /** What the reader does after the end of an attempt is not part of it. */
  hasEnded = false;
  /** The runs of the open attempt as they were last seen. */
  #runs: readonly (Run | undefined)[] = [];

  /** source: the lesson's text; null if its attempts are not to be saved. signal: the reader has left the lesson. */
  constructor(source: string | null, signal: AbortSignal) {
    this.#source = source;
    this.#signal = signal;
    if (source === null) return;
    // Time may have passed since the player's last change.
    const save = (): void => void (this.#player && this.update(this.#player));
    const list = (): void => void this.#list();
    const stops = [onLeaving(save), onWorkChanged(list)];
    addEventListener("focus", list, { signal });
    signal.addEventListener("abort", () => {
      for (const stop of stops) stop();
      save();
      this.#player = null;
      this.choose("");
    });
  }

  async #list(): Promise<void> {
    await migrateLessonWork();
    this.#entries = await listEntries<Written>("attempt");
  }

  /** The attempts at each step of the open lesson, newest first. */
  async ofLesson(player: LessonPlayer): Promise<SavedAttempt[][]> {
    const { lesson } = player;
    this.update(player);
    await this.#list();
    return lesson.steps.map(({ task }, stepIndex) => {
      const ids = task ? this.#idsOf({ lesson, stepIndex }) : [];
      return this.#entries.flatMap(({ id, isWork, value }) => (isWork && ids.includes(taskOf(id)) && read(value)) || []);
    });
  }

  #idsOf(task: Task): string[] {
    return [taskId(task), oldTaskId(hashText(this.#source ?? ""), task.stepIndex)];
  }

  /** Names the attempt that this tab continues when the player comes to its task, as it does after a reload. */
  choose(id: string): void {
    if (this.#source !== null) tabStorage.set(openAttemptKey, id);
  }

  /**
   * The attempt to continue at the task that the player has reached: the chosen one, or else the newest. ofLesson: the run with which the
   * task begins. isShared: a class or an audience sees the lesson, so only the chosen one will do.
   */
  async earlier(player: LessonPlayer, ofLesson: Run, isShared: () => boolean): Promise<OwnAttempt | null> {
    if (this.#source === null) return null;
    const { stepIndex } = player;
    this.#taskIds = this.#idsOf(player);
    await this.#list();
    const chosen = tabStorage.get(openAttemptKey);
    const id = this.#taskIds.includes(taskOf(chosen)) ? chosen : !isShared() && this.saved.at(0)?.id;
    const item = id ? await Item.open<Written>("attempt", id) : null;
    const attempt = read(item?.entry?.value);
    if (!attempt || stepIndex !== player.stepIndex) return null;
    this.#earlier = item;
    return needsMigration(attempt.run, onScreen.hello) ? migrate(attempt, ofLesson, player, this.#signal) : attempt;
  }

  /** Saves the player's attempt if it has changed. */
  update(player: LessonPlayer): void {
    this.#player = player;
    const { taskAttempt, taskStart, wandered, solved, hints, otherRun, otherRunAtStart } = player;
    const isNew = taskAttempt !== this.#taskAttempt;
    if (isNew) {
      this.#taskAttempt = taskAttempt;
      this.#item = this.solution = null;
      this.hasEnded = false;
      this.#seen = this.openId = "";
    }
    if (!player.step.task && !player.isOnItsWay) this.choose("");
    // The player only passes this step, or has shown the lesson's solution.
    if (!taskAttempt || player.isOnItsWay || player.isShown || this.hasEnded) return;
    // An attempt without a command matters too: it may begin with the solution of an earlier task.
    const run = wandered ? this.#simulation?.knownPosition?.run : taskStart;
    if (!run) return;
    this.hasEnded = taskAttempt.isOver && !player.isActing;
    const attempt = { run, start: taskStart!, hints, other: otherRun, otherAtStart: otherRunAtStart };
    this.solution = solved && wandered ? attempt : null;
    // A command in the past begins another attempt, so that those after it stay.
    const now = [run, otherRun];
    if (!isNew && this.#runs.some((before, at) => before && now[at] && !continues(now[at], before))) this.#item = null;
    this.#runs = now;
    if (this.#source !== null) this.#save(player, write({ ...attempt, isSolved: this.solution !== null }), isNew);
  }

  #save(player: LessonPlayer, written: Written, isNew: boolean): void {
    const seen = JSON.stringify({ ...written, isSolved: undefined });
    const hasChanged = seen !== this.#seen;
    this.#seen = seen;
    if (isNew && player.isResumed) this.#use(this.#earlier!);
    else if (!hasChanged && (!written.isSolved || this.#item?.entry?.value.isSolved)) return;
    else {
      // An earlier solution may no longer solve the task in another revision. What the reader does then must not replace it.
      const isEarlierSolution = this.#item === this.#earlier && this.#item?.entry?.value.isSolved;
      if (!this.#item || isEarlierSolution) this.#use(new Item("attempt", copyId(taskId(player))));
      void this.#item!.save(written, { isChange: player.wandered });
    }
  }

  #use(item: Item<Written>): void {
    this.#item = item;
    item.moved = () => this.#item === item && !this.#signal.aborted && this.choose((this.openId = item.id));
    item.moved();
  }
}

/** A run that is compared with the attempt begins again as the lesson has it. */
async function migrate(attempt: OwnAttempt, ofLesson: Run, player: LessonPlayer, signal: AbortSignal): Promise<OwnAttempt | null> {
  const { lesson, stepIndex, mistakes } = player;
  const migrated = await withUnseenSimulation(
    (cluster) => migrateAttempt(attempt, ofLesson, { lesson, stepIndex, mistakes }, cluster),
    signal,
  ).catch(() => null);
  if (migrated) showMigration(migrated.migration);
  return migrated && { ...migrated.attempt, hints: attempt.hints };
}
