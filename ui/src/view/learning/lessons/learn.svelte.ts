/** The lesson that is open, and the list of all lessons. */
import { fromCore, t, tn } from "../../../i18n";
import { isInCourse, lessonsFolder, numberedLessons, parseCatalog, translateCatalog, type Catalog, type CatalogItem } from "../../../lesson/catalog";
import type { CheckedLesson } from "../../../lesson/checkLesson";
import { firstMinute } from "../../../lesson/introduction";
import { answersAfterPress, hasSeveralRight, waitCommand, type Lesson, type Mistake } from "../../../lesson/lesson";
import { LessonPlayer } from "../../../lesson/lessonPlayer";
import type { Written } from "../../../lesson/mentions";
import { hasOtherRevision, mayGoDifferently } from "../../../lesson/migrateLesson";
import { offeredCommands } from "../../../lesson/offeredCommands";
import { parseLesson, parseTranslatedLesson } from "../../../lesson/parseLesson";
import { parseBlocks, parseInline, plainText } from "../../../lesson/richText";
import { asksAboutCommit, isInLogs, namedAt, openedAt, panelsAt, writtenInLesson, writtenInRun } from "../../../lesson/stepFocus";
import { waitMicrosMax } from "../../../lesson/taskAttempt";
import { storeName } from "../../../model/words/describe/names";
import { joinSentences, toSentence } from "../../../model/words/format";
import { lessonRoute, type Route } from "../../../model/navigation/route";
import type { StateViewer } from "../../../source/stateViewer";
import { isStaticSite, loadAdvice } from "../../../source/staticSite";
import type { Draft } from "../../../lesson/storedDrafts";
import { openComparison } from "../../playground/compare/openComparison";
import { address } from "../../session/navigation/address";
import { router } from "../../session/navigation/router.svelte";
import { noFocus, type Focus } from "../../session/activity";
import { announcer } from "../../session/announcer.svelte";
import { coreStatus } from "../../session/coreStatus.svelte";
import { commands } from "../../session/commands";
import { intervention } from "../../session/intervention.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";
import type { About } from "../../../source/work/runRecord";
import { forgetOwnRun, keepOwnCommands } from "./ownRun";
import { panels } from "../../session/panels.svelte";
import { playback } from "../../session/playback";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { reportMissingPart } from "../../session/shell/controls.svelte";
import type { KeptAnswers } from "./keptAnswers.svelte";
import type { KeptAttempts } from "./keptAttempts.svelte";
import { loadProgress, saveProgress, type Progress } from "../../../source/lessonProgress";
import { tabOfStep } from "./stepTab";

const lateMillisMax = 300;

/** Where a lesson comes from. course: it is in the server's list. draft: it is open in the editor. */
type Origin = "course" | "file" | "link" | "draft";

export interface LoadedLesson {
  readonly origin: Origin;
  readonly name: string;
  readonly text: string;
  /** The user's file, or the text of a link as a file for a class. */
  readonly file?: File;
  /** The addresses of the images that were dropped with it, by their names in lower case. */
  readonly images?: ReadonlyMap<string, string>;
  /** When the server's file was changed, if somebody may be editing it: see `raftplay serve --lessons`. */
  readonly changedAt?: string | null;
}

/** Resolves with a sentence if the server cannot be reached or cannot read the file, and with "" if it has no such file. */
export async function fetchLesson(name: string): Promise<LoadedLesson | string> {
  try {
    const response = await fetch(`${lessonsFolder}${name}.md`);
    if (response.status === 422) return fromCore(await response.text());
    return response.ok ? { origin: "course", name, text: await response.text(), changedAt: response.headers.get("last-modified") } : "";
  } catch {
    return t("The lesson could not be loaded. {advice}", { advice: loadAdvice() });
  }
}

/** A first visit does without the code for drafts. Resolves with none if that cannot be loaded. */
export async function loadDrafts(): Promise<Draft[]> {
  const part = await import("../../../lesson/storedDrafts").catch(() => null);
  return ((await part?.listDrafts()) ?? []).map(({ value }) => value);
}

/** How a class takes part in the lesson's questions; see view/learning/classroom. */
interface ClassVote {
  /** This page follows a teacher's, which decides about the step, and when to say what is right. */
  readonly follows: boolean;
  /** The teacher has asked a question of their own, and the lesson's waits until that has ended. */
  readonly isInterrupted: boolean;
  /** This page can vote. */
  readonly open: boolean;
  /** The answers that this page has voted for. */
  readonly chosen: readonly number[];
  /** The number of votes for each answer, in each round that was shown. */
  readonly results: readonly (readonly number[])[];
  /** How many have voted in each of these rounds, if each could choose several answers. */
  readonly voters?: readonly number[];
  choose(answers: readonly number[]): void;
}

/** What one lesson shows of the page. A view follows only the fields that it reads. */
export class StepFocus implements Focus {
  step = $state.raw(noFocus.step);
  panels = $state.raw(noFocus.panels);
  pointsAt = $state.raw(noFocus.pointsAt);
  named = $state.raw(noFocus.named);
  typed = $state(noFocus.typed);
  hidesCommits = $state(noFocus.hidesCommits);
  isAsking = $state(noFocus.isAsking);
}

class Learn {
  /** That of the open lesson's activity. */
  #focus = new StepFocus();
  #list = $state.raw<Catalog | null>(null);
  readonly catalog = $derived(this.#list && translateCatalog(this.#list));
  readonly listProblem = $derived(fromCore(this.#list?.problem ?? ""));
  /** The name of the open lesson; empty: the list is shown. */
  name = $state("");
  origin = $state<Origin>("course");
  /** The file of the open lesson; null if it has none. */
  file = $state.raw<File | null>(null);
  images = $state.raw<LoadedLesson["images"]>();
  /** A new object whenever the player has changed. */
  current = $state.raw<{ readonly player: LessonPlayer } | null>(null);
  #lacksCluster = $state(false);
  /** The lesson cannot go on: its cluster has not arrived yet, or what the reader has done waits for the core. */
  readonly starting = $derived(this.#lacksCluster || coreStatus.isNeeded);
  /** The saved answers have loaded, and the question in view is the one that the reader came for. */
  readonly takesAnswers = $derived.by(() => this.answers !== null && !this.starting && !this.player?.isOnItsWay);
  /** What went wrong, in a sentence. */
  error = $state("");
  /** The check of a teacher's lesson; null if the open lesson needs none. */
  check = $state.raw<CheckedLesson | Error | "running" | null>(null);
  readonly mistakes = $derived(typeof this.check === "object" && this.check && "mistakes" in this.check ? this.check.mistakes : []);
  /** The reader's attempts at the lesson's tasks; null until they have loaded. */
  attempts = $state.raw<KeptAttempts | null>(null);
  /** The reader's free text, and their answers in homework; null until they have loaded, and if the lesson has neither. */
  answers = $state.raw<KeptAnswers | null>(null);
  #attemptsLoaded: Promise<void> = Promise.resolve();
  /** The reader's own solution of the open task; null if there is none. */
  readonly solution = $derived(this.attempts?.solution ?? null);
  /** The same, or else the newest earlier one. */
  readonly lastSolution = $derived(this.solution ?? this.attempts?.saved.find(({ value }) => value.isSolved)?.value ?? null);
  /** Starts the open lesson again, or another version of it, at a step. */
  #restart: (lesson: Lesson, step: number) => Promise<void> = async () => {};
  progress = $state.raw<Progress>(loadProgress());

  classVote = $state.raw<ClassVote | null>(null);

  /** The answers that the reader has ticked so far, where several are right. */
  #ticked = $state.raw<readonly number[]>([]);
  /** The answers that are shown as the reader's. */
  readonly marked = $derived.by((): readonly number[] => {
    const { player, classVote } = this;
    if (classVote?.follows) return classVote.chosen;
    return player?.lesson.isHomework ? (this.answers?.chosenAt(player.stepIndex) ?? []) : (player?.chosen ?? this.#ticked);
  });

  readonly items = $derived(this.catalog ? [...numberedLessons(this.catalog), ...this.catalog.challenges] : []);
  readonly course = $derived(this.items.filter(isInCourse));
  readonly numbered = $derived(this.course.filter((item) => !this.catalog!.challenges.includes(item)));
  readonly item = $derived(this.origin === "course" ? this.items.find((i) => i.name === this.name) : undefined);
  /** The chapter in which the reader has chosen a lesson. That of a teacher may have the course's lessons in another order. */
  chosenChapter = $state.raw<readonly CatalogItem[]>([]);
  readonly following = $derived.by(() => {
    if (this.origin !== "course" || (this.item && !isInCourse(this.item))) return undefined;
    const inChapter = this.chosenChapter.find((_, at) => this.chosenChapter[at - 1]?.name === this.name);
    return inChapter ?? this.course[this.course.indexOf(this.item!) + 1];
  });
  /** The first lesson that is not finished. */
  readonly nextUnfinished = $derived(this.course.find((i) => !this.progress.finished.includes(i.name)));

  readonly #lesson = $derived(this.current?.player.lesson);
  /** The text of the open lesson. */
  source = $state("");
  /** The lesson comes from a link, and is none of this browser's drafts. */
  isFromStranger = $state(false);
  /** The same text has other steps once a lesson that it includes has loaded. */
  readonly #translated = $derived((this.#lesson, parseTranslatedLesson(this.source)));
  /** The open lesson and its step in the page's language. The player has the original, which decides everything but the words. */
  readonly lesson = $derived(this.current ? this.#translated : undefined);
  readonly step = $derived(this.current ? this.#translated.steps[this.current.player.stepIndex] : undefined);
  readonly #writtenInLesson = $derived(this.#lesson ? writtenInLesson(this.#lesson) : []);
  /** As text, which stays equal while the run goes on. */
  readonly #writtenInRun = $derived(JSON.stringify(writtenInRun(onScreen.cluster)));
  /** The values that the lesson's words can name. */
  readonly written = $derived([...this.#writtenInLesson, ...(JSON.parse(this.#writtenInRun) as Written[])]);

  /** The commands of the step's task, for buttons. The last one is `wait`, without which time stands still. */
  readonly offered = $derived<readonly string[]>(this.step?.task ? [...offeredCommands(this.step.task), waitCommand] : []);

  /** What has gone wrong in the attempt at a task, as plain text; "" if nothing has. Only with taskAttempt.isLost is that the end of it. */
  readonly lost = $derived.by(() => {
    const [attempt, task] = [this.current?.player.taskAttempt, this.step?.task];
    if (!attempt || !task || attempt.solved) return "";
    const reason = task.failures[attempt.failure]?.reason ?? "";
    if (!attempt.isLost) return reason && joinSentences([reason, t("Go on, or start again.")]);
    const spent = tn(task.rules.commandsMax, "The task allows one command, and yours has not solved it.", "The task allows {count} commands, and yours have not solved it.");
    return joinSentences([t("This attempt is lost."), attempt.isSpent ? spent : reason]);
  });

  /** Whether time runs in a task, and why not, in Markdown. */
  readonly timeStatus = $derived.by(() => {
    if (onScreen.playing) return t("Time is running.");
    const stop = this.current?.player.taskAttempt?.stop;
    const reasons = {
      elected: t("A leader has been elected."),
      answered: t("Your command has ended."),
      crashed: t("A store has crashed."),
      waited: t("After {seconds} s, the task is still not solved.", { seconds: waitMicrosMax / 1e6 }),
    };
    return joinSentences([...(stop ? [reasons[stop]] : []), t("Time stands still for your commands. `wait` lets it run.")]);
  });

  /** Its fields are plain: reading it here makes a view follow them. */
  get player(): LessonPlayer | undefined {
    return this.current?.player;
  }

  /** For a run that comes from the lesson. */
  get about(): Partial<About> {
    return { origin: plainText(parseInline(this.lesson?.title ?? "")), isFromFile: this.origin === "file" };
  }

  /** Opens the list of lessons, or a lesson at a step, which counts from 0. */
  async open(name = "", step = 0): Promise<void> {
    await router.navigate(lessonRoute(name, step));
  }

  /** Shows a lesson until the signal ends it. It can be continued later. */
  enter(route: Route & { kind: "learn" }, lesson: LoadedLesson, viewer: StateViewer, focus: StepFocus, signal: AbortSignal): void {
    this.#focus = focus;
    this.#commands = Promise.resolve();
    this.#restart = (version, step) => this.#play(version, step, viewer, signal);
    Object.assign(this, { origin: lesson.origin, source: lesson.text, name: lesson.name, file: lesson.file ?? null, images: lesson.images, error: "", check: null });
    this.#attemptsLoaded = this.#loadAttempts(lesson, signal);
    this.isFromStranger = lesson.origin === "link";
    if (this.isFromStranger) void this.#findAmongDrafts(lesson.text, signal);
    signal.addEventListener("abort", () => {
      this.player?.stop();
      Object.assign(this, { current: null, origin: "course", name: "", file: null, images: undefined, attempts: null, answers: null, isFromStranger: false });
      this.#remember({});
      forgetOwnRun();
    });
    this.#updateFocus();
    void this.#begin(lesson, route.step, signal);
  }

  /** The attempts at a draft's task are only there to become its solution. */
  async #loadAttempts({ origin, text }: LoadedLesson, signal: AbortSignal): Promise<void> {
    const part = await import("./keptAttempts.svelte").catch(reportMissingPart);
    if (part && !signal.aborted) this.attempts = new part.KeptAttempts(origin === "draft" ? null : text, signal);
  }

  async #loadAnswers(lesson: Lesson, text: string, signal: AbortSignal): Promise<void> {
    const part = await import("./keptAnswers.svelte").catch(reportMissingPart);
    const answers = await part?.KeptAnswers.open(lesson, text, signal);
    if (answers && !signal.aborted) this.answers = answers;
  }

  async #findAmongDrafts(text: string, signal: AbortSignal): Promise<void> {
    const isOwn = (await loadDrafts()).some((draft) => draft.text === text);
    if (isOwn && !signal.aborted) this.isFromStranger = false;
  }

  /** Continues one of the saved attempts at the open task. It may begin differently, so the lesson is played up to the task again. */
  openAttempt(id: string): void {
    const { player } = this;
    if (!player) return;
    player.stop();
    this.attempts?.choose(id);
    void this.#restart(player.lesson, player.stepIndex);
  }

  /** For the editor: plays another version of the lesson, from a step. */
  replay(source: string, lesson: Lesson, step: number): void {
    this.player?.stop();
    Object.assign(this, { source, current: null, error: "" });
    if (lesson.steps.length === 0) return;
    const replay = (this.#replay = { lesson, step: Math.min(step, lesson.steps.length - 1) });
    void this.#restart(lesson, step).then(() => {
      if (this.#replay !== replay) return;
      this.#replay = null;
      if (this.player) this.#updateFocus();
    });
  }

  /** The panels of the step that a replay leads to stay while the steps before it pass unseen. */
  #replay: { readonly lesson: Lesson; readonly step: number } | null = null;

  /** For the editor: the open lesson gets other words, and the stage stays as it is. */
  reword(source: string, lesson: Lesson): void {
    const player = this.player!;
    this.source = source;
    player.lesson = lesson;
    this.#shownStep = player.step;
    this.#onChange(player);
  }

  /** A press on an answer. Where several are right, it only ticks or unticks that one. */
  press(answer: number): void {
    const question = this.player?.step.question;
    if (!question) return;
    const isOfSeveral = hasSeveralRight(question);
    const answers = answersAfterPress(this.marked, answer, isOfSeveral);
    if (this.classVote?.follows) this.classVote.choose(answers);
    else if (this.lesson?.isHomework) this.answers?.answer(this.player!.stepIndex, answers.map((index) => question.answers[index].text));
    else if (isOfSeveral) this.#ticked = answers;
    else this.player?.choose(answers);
  }

  /** Carries out a command as if the reader had typed it. A notice says why if it is refused. */
  run(command: string): Promise<void> {
    const step = this.player?.step;
    // What a command means depends on those before it, however quickly it follows them.
    const next = async (): Promise<void> => {
      await this.player?.arrived;
      if (this.player?.step === step) await this.#run(command);
    };
    return (this.#commands = this.#commands.then(next, next));
  }

  #commands = Promise.resolve();

  async #run(command: string): Promise<void> {
    if (!this.player || this.#lacksCluster) return;
    if (command === waitCommand) return playback.play();
    const { actions, mistake } = this.player.parse(command);
    if (mistake) notices.refuse(() => toSentence(mistake()));
    await commands.actAsNeeded(() => actions);
  }

  async next(): Promise<void> {
    if (this.classVote?.follows || this.starting) return;
    const player = this.current?.player;
    // Those who want to skip a step may be a moment too late, and would miss its end.
    if (!player?.running && performance.now() < this.#endedMillis + lateMillisMax) return;
    this.#hurried = player?.running === true;
    if (player?.atEnd && !player.running && this.following) await this.open(this.following.name);
    else await player?.next();
  }

  async back(): Promise<void> {
    if (!this.classVote?.follows && !this.starting) await this.current?.player.back();
  }

  /** Resolves with a sentence if the list of lessons cannot be loaded. One that lacks the wanted lesson may be older than that lesson. */
  async loadCatalog(wanted: string): Promise<string> {
    const isListed = wanted === "" || wanted === firstMinute || this.items.some((item) => item.name === wanted);
    if (this.catalog && isListed) return "";
    const list = await fetchLesson("README");
    if (typeof list === "string") return list || t("This page has no lessons.");
    this.#list = parseCatalog(list.text);
    return "";
  }

  /** The reader does not wait for the check. */
  async #begin(loaded: LoadedLesson, step: number, signal: AbortSignal): Promise<void> {
    const lesson = parseLesson(loaded.text);
    if (loaded.changedAt && !isStaticSite) this.#reloadWhenChanged(loaded, signal);
    if (lesson.steps.length === 0) return this.#refuse(lesson.mistakes[0]);
    void this.#restart(lesson, step);
    // The editor has its own check.
    if (loaded.origin === "draft") return;
    if (lesson.isHomework || lesson.steps.some(({ prompt }) => prompt)) void this.#loadAnswers(lesson, loaded.text, signal);
    const isAuthors = loaded.origin === "file" && !lesson.isHomework;
    if (isAuthors) this.check = "running";
    if (typeof lesson.revision?.value === "number") await onScreen.loaded();
    const isMigrated = hasOtherRevision(lesson, onScreen.hello);
    if (signal.aborted || (!isAuthors && !isMigrated)) return;

    const check = await import("../../../lesson/backgroundCheck").then((part) => part.checkInBackground(lesson, signal)).catch((error: Error) => error);
    if (signal.aborted) return;
    if (isAuthors) this.check = check;
    if (!isMigrated) return;
    const lines = check instanceof Error ? [] : [...check.mistakes, ...check.numberedMessages!].sort((a, b) => a.line - b.line);
    const details = (): string[] => lines.map(({ line, sentence }) => t("Line {line} of the lesson: {mistake}", { line, mistake: sentence }));
    notices.show({ tone: "info", topic: "migration", sentence: mayGoDifferently, details });
  }

  #refuse({ line, sentence }: Mistake): void {
    this.current = null;
    this.error = t("Line {line} of the lesson: {mistake}", { line, mistake: toSentence(sentence) });
  }

  async #play(lesson: Lesson, step: number, viewer: StateViewer, signal: AbortSignal): Promise<void> {
    this.player?.stop();
    const player: LessonPlayer = new LessonPlayer(
      lesson,
      {
        get state() {
          return viewer.state;
        },
        send: (command) => (signal.aborted ? Promise.resolve(null) : commands.sendFromScript(command)),
        play: async () => void (signal.aborted || playback.play()),
        holdPicture: (isHeld) => viewer.holdPicture(isHeld),
        compare: async (...runs) => signal.aborted || (await openComparison())?.withRun(...runs),
        otherRun: () => runs.exportOtherRun(),
      },
      () => this.#onChange(player),
    );
    player.earlierAttempt = async (ofLesson) => {
      await this.#attemptsLoaded;
      const isShared = (): boolean => this.classVote !== null || address.presents();
      return (this.player === player && (await this.attempts?.earlier(player, ofLesson, isShared))) || null;
    };
    for (const [at, answer] of this.player?.answers ?? []) player.answers.set(at, answer);
    const first = (player.stepIndex = Math.min(step, lesson.steps.length - 1));
    // The text can be read, and a class can vote, before the cluster is there.
    this.#lacksCluster = !onScreen.hello;
    this.current = { player };
    await onScreen.loaded();
    if (signal.aborted || (this.current && this.current.player !== player)) return;
    this.#lacksCluster = false;
    this.current = { player };
    await player.start(first);
  }

  #wasRunning = false;
  #hadWandered = false;
  /** The reader did not wait for the end of the step. */
  #hurried = false;
  /** When a step has ended by itself. */
  #endedMillis = -Infinity;

  /** Shows a new version of the lesson at the same step. */
  #reloadWhenChanged({ name, changedAt }: LoadedLesson, signal: AbortSignal): void {
    const timer = setInterval(async () => {
      const response = await fetch(`${lessonsFolder}${name}.md`, { method: "HEAD" }).catch(() => null);
      const isChanged = (response?.headers.get("last-modified") ?? changedAt) !== changedAt;
      if (isChanged && !signal.aborted && router.target === router.route) void router.navigate(router.route, { led: true });
    }, 1000);
    signal.addEventListener("abort", () => clearInterval(timer));
  }

  #onChange(player: LessonPlayer): void {
    if (this.current?.player !== player) return;
    if (this.#wasRunning && !player.running && !this.#hurried) this.#endedMillis = performance.now();
    this.#wasRunning = player.running;
    // A class can vote again, so only its teacher reveals an answer.
    if (this.classVote) player.answers.clear();
    const stepBefore = this.#shownStep;
    const hasReturned = this.#hadWandered && !player.wandered;
    this.#hadWandered = player.wandered;
    if (hasReturned || stepBefore !== player.step) intervention.forget();
    this.current = { player };
    this.#updateFocus();
    // By then, the simulation knows the position of the frame that has ended a watch.
    queueMicrotask(() => {
      if (this.player !== player) return;
      this.attempts?.update(player);
      // The editor's commands are there to become its script.
      if (this.origin !== "draft") keepOwnCommands(player, this.attempts?.hasEnded === true, this.about);
    });
    this.#recordProgress(player, stepBefore !== player.step);
    if (stepBefore === player.step) return;
    this.#shownStep = player.step;
    this.#ticked = [];
    announcer.announce(plainText(parseBlocks(this.#translated.steps[player.stepIndex].text, player.lesson.references)).trim());
    // The steps that the player only passes on its way get no address. It knows its target once this call has returned.
    queueMicrotask(() => this.player === player && router.update({ ...router.route, step: player.target } as Route));
  }

  /** Only the listed lessons count. One is finished when the reader has come to its end, and has solved its tasks. */
  #recordProgress(player: LessonPlayer, isNewStep: boolean): void {
    const { atEnd, stepIndex, solved, isShown } = player;
    if (this.origin !== "course" || this.name === firstMinute) return;
    const { name } = this;
    if (isShown && !this.progress.seen.includes(name)) this.#remember({ seen: [name] });
    if (isNewStep) this.#remember({ at: { name, step: stepIndex } });
    if (atEnd && (isNewStep || (solved && this.progress.at?.name === name))) void this.#finish(player, name);
  }

  /** If a task is left, the reader continues there. */
  async #finish(player: LessonPlayer, name: string): Promise<void> {
    await this.#attemptsLoaded;
    const attempts = this.player === player ? await this.attempts?.ofLesson(player) : undefined;
    if (!attempts) return;
    const step = player.lesson.steps.findIndex(({ task }, at) => task && !attempts[at].some(({ isSolved }) => isSolved));
    const isLatest = this.progress.at?.name === name;
    this.#remember({ ...(step < 0 && { finished: [name] }), ...(isLatest && { at: step < 0 ? null : { name, step } }) });
  }

  #remember(changed: Partial<Progress>): void {
    this.progress = saveProgress(this.progress, changed);
  }

  /** Answers the question "which store?". */
  pick(storeId: number): boolean {
    const player = this.current?.player;
    const names = [storeName(storeId), `S${storeId}`];
    const answer = player?.step.question?.answers.findIndex((a) => names.includes(a.text)) ?? -1;
    if (!player || player.running || player.chosen || answer < 0 || player.lesson.isHomework || this.classVote?.isInterrupted) return false;
    this.press(answer);
    return true;
  }

  #shownStep: object | null = null;

  /** Shows the panels that the lesson has introduced so far, and what its words name. */
  #updateFocus(): void {
    const player = this.current?.player;
    const stepBefore = this.#focus.step;
    const isNewStep = stepBefore !== (player?.step ?? null);
    this.#focus.step = player?.step ?? null;
    const replayed = this.#replay?.lesson === player?.lesson ? this.#replay?.step : undefined;
    this.#focus.panels = player ? panelsAt(player.lesson, replayed ?? player.stepIndex) : new Set();
    this.#focus.named = player ? namedAt(player.lesson, player, this.written) : [];
    this.#focus.typed = player?.step.typed ?? "";
    this.#focus.isAsking = player !== undefined && !player.wandered && player.step.question !== null && !player.chosen;
    this.#focus.hidesCommits = player !== undefined && !player.wandered && asksAboutCommit(player.step, player.chosen);
    this.#focus.pointsAt = player && !player.wandered ? player.step.pointsAt : [];
    if (isNewStep) sharedSelection.opened = player ? openedAt(player.lesson, player.stepIndex) : 0;
    if (isNewStep && player) {
      const steps = player.lesson.steps.slice(0, player.stepIndex + 1);
      // The next step leaves the reader's own tab alone, unless it names one.
      const tab = steps.at(-2) === stepBefore ? tabOfStep(player.step) : steps.map(tabOfStep).findLast(Boolean);
      if (tab) panels.select(tab);
      if (player.step.pointsAt.some(isInLogs)) panels.logs = "open";
    }
    const details = player?.step.shows.find((p) => p.name === "details" && p.storeId > 0);
    if (details && !player?.wandered) sharedSelection.select({ kind: "store", id: details.storeId });
  }
}

export const learn = new Learn();
// Another tab has saved something.
addEventListener("storage", () => (learn.progress = loadProgress()));
