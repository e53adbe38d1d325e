/**
 * Keeps the stage and the check in step with the draft's text. Both follow after a pause in typing,
 * and the check has a worker of its own, so typing waits for neither.
 */
import { tick, untrack } from "svelte";
import { sayError, t, WordedError } from "../../../i18n";
import { checkInBackground } from "../../../lesson/backgroundCheck";
import { setSolution, stepAtLine, whatPlays, type Edit } from "../../../lesson/editing/lessonEdits";
import { solutionFromRun } from "../../../lesson/fromRun/solutionFromRun";
import { loadIncluded } from "../../../lesson/includeSteps";
import { lessonBytesMax, type Lesson } from "../../../lesson/lesson";
import { encodeLessonLink } from "../../../lesson/lessonLink";
import { parseLesson } from "../../../lesson/parseLesson";
import { withUnseenSimulation } from "../../../lesson/unseenSimulation";
import { offeredLink } from "../../../source/runs/shareLink";
import { fetchLesson, learn } from "../lessons/learn.svelte";
import { address } from "../../session/navigation/address";
import { openFiles } from "../../session/navigation/openFiles";
import { router } from "../../session/navigation/router.svelte";
import { dialogs } from "../../session/dialogs.svelte";
import { notices, type Notice } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { drafts } from "./drafts.svelte";

/** Longer than the time between two keys, even of someone who types slowly. */
const typingPauseMillis = 500;

const tooLarge = (): string => t("It is larger than the limit of {mebibytes} MiB.", { mebibytes: lessonBytesMax >> 20 });

/** The field with the text. */
interface TextField {
  /** Makes a change that the user can undo. */
  apply(edit: Edit): void;
  /** Puts the caret at a line, and scrolls there. */
  showLine(line: number, options?: { readonly focus: boolean }): void;
  scrollToLine(line: number): void;
}

class Editor {
  field: TextField | undefined;
  readonly text = $derived(drafts.open?.text ?? "");
  /** The lesson in the text, as of the last pause in typing. */
  lesson = $state.raw<Lesson>(parseLesson(""));
  /** The step that the stage shows, or is on its way to, from 0. */
  readonly step = $derived(learn.player?.target ?? 0);
  isWritingSolution = $state(false);
  /** The text just after a solution was written into it. */
  textWithSolution = $state("");

  /** The text of `lesson`. */
  #parsed = "";
  /** The line of the caret, or of the latest change by the editor itself; 0 before either. */
  #caretLine = 0;
  #checking = new AbortController();
  /** It says why an earlier text could not be played. */
  #refusal: Notice | null = null;

  enter(signal: AbortSignal): void {
    this.#parsed = this.text;
    this.#caretLine = 0;
    this.lesson = parseLesson(this.text);
    void this.#check();
    const stop = $effect.root(() => {
      $effect(() => {
        void this.text;
        const timer = setTimeout(() => this.catchUp(), typingPauseMillis);
        return () => clearTimeout(timer);
      });
      // A link must have the last key, too.
      $effect(() => {
        if (dialogs.shareLesson) untrack(() => this.catchUp());
      });
    });
    signal.addEventListener("abort", () => {
      stop();
      this.#checking.abort();
    });
  }

  /** Brings the stage and the check up to the text, without waiting for a pause. */
  catchUp(): void {
    if (this.text === this.#parsed) return;
    const text = (this.#parsed = this.text);
    notices.dismiss(this.#refusal);
    const { signal } = onScreen;
    void loadIncluded(text.slice(0, lessonBytesMax), fetchLesson).then((isNew) => isNew && !signal.aborted && this.#show(this.#parsed));
    this.#show(text);
  }

  #show(text: string): void {
    // Parsing a text far beyond the limit would hold up the page.
    const lesson = (this.lesson = parseLesson(text.slice(0, lessonBytesMax)));
    const step = this.#caretLine > 0 ? stepAtLine(lesson, this.#caretLine) : this.step;
    const played = learn.player?.lesson;
    if (played && whatPlays(played) === whatPlays(lesson)) {
      learn.reword(text, lesson);
      void learn.player?.goTo(step);
    } else learn.replay(text, lesson, step);
    void this.#check();
  }

  async #check(): Promise<void> {
    this.#checking.abort();
    const { signal } = (this.#checking = new AbortController());
    if (new Blob([this.text]).size > lessonBytesMax) {
      learn.check = new WordedError(tooLarge);
      return;
    }
    learn.check = "running";
    const check = await checkInBackground(this.lesson, signal).catch((error: Error) => error);
    if (!signal.aborted) learn.check = check;
  }

  /** The stage shows the step that the caret is in. */
  caretMoved(line: number): void {
    this.#caretLine = line;
    const step = stepAtLine(this.lesson, line);
    const isShown = this.lesson.steps.at(step)?.line === this.lesson.steps.at(this.step)?.line;
    if (this.text === this.#parsed && !isShown) void learn.player?.goTo(step);
  }

  goToStep(step: number): void {
    this.catchUp();
    const line = this.lesson.steps[step]?.line;
    if (!line) return;
    this.field?.showLine(line);
    this.#caretLine = line;
    // Included steps share their line.
    void learn.player?.goTo(step);
  }

  /** Carries out what a button does. change gets the text, and the step on the stage. */
  edit(change: (text: string, step: number) => Edit): void {
    this.catchUp();
    if (this.lesson.steps.length === 0) return;
    const edit = change(this.text, Math.min(this.step, this.lesson.steps.length - 1));
    if (this.field) this.field.apply(edit);
    else drafts.change({ text: edit.text });
    this.#caretLine = edit.line;
    this.catchUp();
  }

  /** Writes what the user has just done in the task into its solution block. */
  async writeSolution(): Promise<void> {
    const { player } = learn;
    const [start, end] = [player?.taskStart, learn.solution?.run];
    if (!player?.step.task || !start || !end || this.isWritingSolution) return;
    const { signal } = onScreen;
    const { stepIndex } = player;
    const condition = player.step.task.check.text;
    this.isWritingSolution = true;
    try {
      const solution = await withUnseenSimulation((cluster) => solutionFromRun(start, end, condition, cluster, signal), signal);
      this.catchUp();
      // Another player means that the task has changed meanwhile.
      if (learn.player !== player) return;
      // The focus stays where it is, because the user may still be typing commands.
      const { text, line } = setSolution(this.text, stepIndex, solution.lines);
      drafts.change({ text, leftOut: [...new Set([...drafts.open!.leftOut, ...solution.leftOut])] });
      this.textWithSolution = text;
      this.#caretLine = line;
      this.catchUp();
      await tick();
      this.field?.scrollToLine(line);
    } catch (error) {
      if (!signal.aborted) notices.error(() => t("Your solution could not be written down. {reason}", { reason: sayError(error) }));
    } finally {
      this.isWritingSolution = false;
    }
  }

  /** Opens the lesson as its link or its file would, where it can also be presented and held in a class. */
  async play(): Promise<void> {
    const { signal } = onScreen;
    this.catchUp();
    const { text } = this;
    const hash = encodeLessonLink(text);
    const link = (await offeredLink(hash, address.with)) && (await hash);
    if (signal.aborted) return;
    if (link) await router.navigate({ kind: "learn", name: "", step: 0, link });
    else if (new Blob([text]).size <= lessonBytesMax) await openFiles([new File([text], "lesson.md")]);
    else this.#refusal = notices.refuse(() => t("The lesson cannot be played. {reason}", { reason: tooLarge() }));
  }
}

export const editor = new Editor();
