/** The lesson that is open, and the list of all lessons. */
import { lessonsFolder, parseCatalog, type Catalog, type CatalogItem } from "../../lesson/catalog";
import { LessonPlayer } from "../../lesson/lessonPlayer";
import { parseLesson } from "../../lesson/parseLesson";
import { isClientRequest } from "../../lesson/script";
import type { PanelName } from "../../lesson/lesson";
import { Simulation } from "../../source/simulation/simulation";
import { isStaticSite } from "../../source/staticSite";
import { loadAdvice } from "../../source/staticSite";
import { openComparison } from "../compare/openComparison.svelte";
import { announcer } from "../session/announcer.svelte";
import { lessonFocus } from "../session/lessonFocus.svelte";
import { session } from "../session/session.svelte";
import { sharedSelection } from "../session/sharedSelection.svelte";
import { loadProgress, saveProgress, type Progress } from "./progress";

/** The lesson that a first visit opens with. */
const firstMinute = "first-minute";

const lateMillisMax = 300;
const noLesson = (name: string) => `There is no lesson "${name}". Choose one from the list.`;

/** How a class takes part in the lesson's questions; see view/classroom. */
interface ClassVote {
  /** This page follows a teacher's, which decides about the step, and when to say what is right. */
  readonly follows: boolean;
  /** This page can vote. */
  readonly open: boolean;
  /** The answer that this page has voted for; -1: none. */
  readonly chosen: number;
  /** The number of votes for each answer, in each round that was shown. */
  readonly results: readonly (readonly number[])[];
  choose(answer: number): void;
}

class Learn {
  catalog = $state.raw<Catalog | null>(null);
  /** The name of the open lesson; empty: the list is shown. */
  name = $state("");
  /** The file of the open lesson; null if the server has it. */
  file = $state.raw<File | null>(null);
  /** A new object whenever the player has changed. */
  current = $state.raw<{ readonly player: LessonPlayer } | null>(null);
  /** The cluster of the open lesson has not arrived yet. */
  starting = $state(false);
  /** What went wrong, in a sentence. */
  error = $state("");
  progress = $state.raw<Progress>(loadProgress());

  classVote = $state.raw<ClassVote | null>(null);

  readonly opening = $derived(this.name === firstMinute);
  readonly items = $derived<readonly CatalogItem[]>(this.catalog ? [...this.catalog.chapters.flatMap((c) => c.lessons), ...this.catalog.challenges] : []);
  readonly item = $derived(this.items.find((i) => i.name === this.name));
  readonly chapter = $derived(this.catalog?.chapters.find((c) => c.lessons.some((l) => l.name === this.name)));
  readonly following = $derived(this.items[this.items.findIndex((i) => i.name === this.name) + 1]);
  /** The first lesson that is not finished. */
  readonly nextUnfinished = $derived(this.items.find((i) => !this.progress.finished.includes(i.name)));

  /** Its fields are plain: reading it here makes a view follow them. */
  get player(): LessonPlayer | undefined {
    return this.current?.player;
  }

  /** Opens "#learn", "#learn/03-network-splits" or "#learn/03-network-splits/4". */
  async openLink(link: string): Promise<void> {
    const [, name = "", step = "1"] = /^#learn(?:\/([\w%.~-]+)(?:\/(\d{1,3}))?)?$/.exec(link) ?? [];
    if (session.mode !== "learn" || name !== this.name || name === "") await this.open(name, Math.max(0, Number(step) - 1));
  }

  /** Opens the list of lessons, or a lesson at a step, which counts from 0. */
  async open(name = "", step = 0): Promise<void> {
    this.error = "";
    if (session.mode !== "learn") session.show("learn", (viewer) => new Simulation(viewer));
    session.admit = (action) => this.current?.player.admit(action) ?? "";
    lessonFocus.pick = (storeId) => this.#pick(storeId);
    session.onWatchMet = (met) => this.current?.player.watchMet(met);
    // The first minute does not wait for the list.
    if (name === firstMinute) void this.#loadCatalog();
    else if (!this.catalog) await this.#loadCatalog();
    this.current?.player.stop();
    this.current = null;
    this.name = name;
    this.file = null;
    this.#updateLink(step);
    this.#updateFocus();
    if (name) await this.#start(name, step);
  }

  /** Leaves the lessons. The open one can be continued later. */
  close(): void {
    this.current?.player.stop();
    this.current = null;
    this.name = "";
    this.#remember({});
    Object.assign(lessonFocus, { panels: null, pointsAt: [], typed: "", pick: () => false });
    session.admit = () => "";
    session.onWatchMet = () => {};
    history.replaceState(null, "", location.pathname + location.search);
  }

  choose(answer: number): void {
    if (this.classVote?.follows) this.classVote.choose(answer);
    else this.player?.choose(answer);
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

  togglePlay(): void {
    if (session.playing) session.pause();
    else session.play();
  }

  /** Opens the first minute. */
  async welcome(): Promise<void> {
    await this.open(firstMinute);
  }

  async #loadCatalog(): Promise<void> {
    const text = await this.#fetch("README");
    if (text !== null) this.catalog = parseCatalog(text);
  }

  async #fetch(name: string): Promise<string | null> {
    try {
      const response = await fetch(`${lessonsFolder}${name}.md`);
      this.#changedAt = response.headers.get("last-modified");
      if (response.ok) return await response.text();
      this.error = name === "README" ? "This page has no lessons." : noLesson(name);
    } catch {
      this.error = `The lesson could not be loaded. ${loadAdvice}`;
    }
    return null;
  }

  async #start(name: string, step: number): Promise<void> {
    const known = this.opening || !this.catalog || this.items.some((i) => i.name === name);
    const text = known ? await this.#fetch(name) : null;
    if (!known) this.error = noLesson(name);
    if (name !== this.name) return;
    if (text === null) this.name = "";
    else await this.#play(text, step);
    if (this.#changedAt && !isStaticSite) this.#reloadWhenChanged(name);
  }

  /** Opens a lesson from a file of the user. */
  async openFile(file: File): Promise<void> {
    await this.open();
    this.file = file;
    this.name = file.name.replace(/\.md$/, "");
    await this.#play(await file.text(), 0);
  }

  async #play(text: string, step: number): Promise<void> {
    const { name } = this;
    const lesson = parseLesson(text);
    if (lesson.steps.length === 0) {
      this.error = `Line ${lesson.mistakes[0].line} of the lesson: ${lesson.mistakes[0].sentence}.`;
      return;
    }
    this.current?.player.stop();
    const player: LessonPlayer = new LessonPlayer(
      lesson,
      {
        get state() {
          return session.state;
        },
        send: (command) => session.request(command),
        play: async () => session.play(),
        compare: async (...runs) => (await openComparison())?.withRun(...runs),
      },
      () => this.#onChange(player),
    );
    const first = (player.stepIndex = Math.min(step, lesson.steps.length - 1));
    // The text can be read, and a class can vote, before the cluster is there.
    this.starting = !session.hello;
    if (!this.opening) this.current = { player };
    await session.loaded();
    if (name !== this.name || (this.current && this.current.player !== player)) return;
    this.starting = false;
    this.current = { player };
    await player.start(first);
  }

  #wasRunning = false;
  /** The reader did not wait for the end of the step. */
  #hurried = false;
  /** When a step has ended by itself. */
  #endedMillis = -Infinity;

  /** When the server's file was changed, if somebody may be editing it: see `raftplay serve --lessons`. */
  #changedAt: string | null = null;

  /** Shows a new version of the lesson at the same step. */
  #reloadWhenChanged(name: string): void {
    const shown = this.#changedAt;
    setTimeout(async () => {
      if (name !== this.name || shown !== this.#changedAt) return;
      const response = await fetch(`${lessonsFolder}${name}.md`, { method: "HEAD" }).catch(() => null);
      const changedAt = response?.headers.get("last-modified") ?? shown;
      if (name !== this.name) return;
      if (changedAt === shown) this.#reloadWhenChanged(name);
      else await this.#start(name, this.current?.player.stepIndex ?? 0);
    }, 1000);
  }

  #onChange(player: LessonPlayer): void {
    if (this.current?.player !== player) return;
    if (this.#wasRunning && !player.running && !this.#hurried) this.#endedMillis = performance.now();
    this.#wasRunning = player.running;
    const stepBefore = this.#shownStep;
    this.current = { player };
    this.#updateFocus();
    if (stepBefore === player.step) return;
    this.#shownStep = player.step;
    announcer.announce(player.step.text.replace(/[*`]/g, ""));
    this.#updateLink(player.stepIndex);
    // Those who have crashed a leader in their first minute have done what the first lesson is about.
    const done = this.opening ? (this.items[0]?.name ?? "") : this.name;
    const finished = player.atEnd && done && !this.progress.finished.includes(done) ? [...this.progress.finished, done] : this.progress.finished;
    if (this.opening && player.atEnd) this.#remember({ finished });
    if (!this.opening) this.#remember({ finished, at: player.atEnd ? null : { name: this.name, step: player.stepIndex } });
  }

  #remember(changed: Partial<Progress>): void {
    this.progress = { ...this.progress, ...changed };
    saveProgress(this.progress);
  }

  /** Answers the question "which store?". */
  #pick(storeId: number): boolean {
    const player = this.current?.player;
    const answer = player?.step.question?.answers.findIndex((a) => a.text === `S${storeId}`) ?? -1;
    if (!player || player.running || player.answer >= 0 || answer < 0) return false;
    this.choose(answer);
    return true;
  }

  #shownStep: object | null = null;

  #updateLink(step: number): void {
    if (this.opening) return;
    const link = ["#learn", this.name, step > 0 ? step + 1 : ""].filter((part) => part !== "").join("/");
    if (location.hash !== link) history.replaceState(null, "", link);
  }

  /** Shows the panels that the lesson has introduced so far. */
  #updateFocus(): void {
    const player = this.current?.player;
    const steps = player?.lesson.steps.slice(0, player.stepIndex + 1) ?? [];
    const panels = new Set<PanelName | "commands">();
    for (const { shows, script, scene, task, typed } of steps) {
      for (const { name } of shows) panels.add(name);
      if (task || typed || [...script, ...(scene?.script ?? [])].some(isClientRequest)) panels.add("commands");
    }
    // The first minute shows the command line only for a command and its answer.
    if (this.opening && !steps.slice(-2).some((s) => s.typed)) panels.clear();
    lessonFocus.panels = panels;
    lessonFocus.typed = player?.step.typed ?? "";
    lessonFocus.pointsAt = player && !player.wandered ? player.step.pointsAt : [];
    const details = player?.step.shows.find((p) => p.name === "details" && p.storeId > 0);
    if (details && !player?.wandered) sharedSelection.select({ kind: "store", id: details.storeId });
  }
}

export const learn = new Learn();
