/** Sends what the teacher's page shows to the class. */
import { create } from "@bufbuild/protobuf";
import { untrack } from "svelte";
import { t } from "../../../i18n";
import { answerOrder } from "../../../lesson/answerOrder";
import { hasSeveralRight, rightAnswers } from "../../../lesson/lesson";
import type { LessonPlayer } from "../../../lesson/lessonPlayer";
import { cutText } from "../../../model/state/bytes";
import { RunSchema, type Run } from "../../../pb/sessionpb/v1/run_pb";
import { continues } from "../../../source/simulation/branchLists";
import { encodeShareLink } from "../../../source/runs/shareLink";
import { textLengthMax } from "../../../source/votes/polls";
import { learn } from "../lessons/learn.svelte";
import { liveConnection } from "../../live/connection/liveConnection.svelte";
import { presenting } from "../../session/navigation/presenting.svelte";
import { router } from "../../session/navigation/router.svelte";
import { contributions } from "../../session/contributions.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { runs } from "../../session/runs";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { stepping } from "../../session/stepping.svelte";
import { classroom, type Position, type Question, type Shown } from "./classroom.svelte";
import { clusterToken, sharedFile, shownSource, showsOwnCluster } from "./shownSource.svelte";

/** How often the class is told the position while the page plays, and while the teacher goes from one instant to another. */
const playingMillis = 250;
const pausedMillis = 50;
/** The server accepts 64 KB in one message, and as much that continues a run, in up to 100 messages. */
const runLengthMax = 60_000;
const addedMax = 90;
/** A position must stay as small as the message of a student. */
const noteLengthMax = 200;

/** The server counts the votes on another wording apart, so a question keeps its words when the teacher changes the language. */
const firstWordings = new Map<string, Question["lesson"]>();

const questionId = (player: LessonPlayer): string => `${learn.name}/${player.target}`;

const isReplay = (): boolean => contributions.activity.history?.isReplay === true;

/** The editor, the check of all lessons, or a solution that a student has handed in. */
function isPrivatePage(): boolean {
  const { route } = router;
  return route.kind === "solution" || (route.kind === "learn" && route.tool !== undefined);
}

class Teaching {
  #tooLong = $state(false);
  /** The server disconnects a student's page that sends as much as a teacher's. */
  readonly #isTeaching = $derived(classroom.teaches && classroom.connected);
  /** Why the class does not see what the page shows, in a sentence; "" if it does. */
  readonly unseen = $derived.by(() => {
    if (classroom.clusters) return "";
    if (learn.origin === "draft") return t("Your class does not see the editor. To show your lesson, choose “Play the lesson”.");
    if (isPrivatePage()) return t("Your class does not see this page.");
    if (isReplay()) return t("Your class does not see this replay. Show it on the projector.");
    if (router.route.kind === "live") return showsOwnCluster() ? "" : t("Your class can only watch the live cluster of this page’s own server.");
    if (sharedFile.failure) return sharedFile.failure;
    if (this.#run && this.#tooLong) return t("This run has too many actions for your class to follow.");
    // Each device plays a lesson itself, with the lesson's own comparisons.
    const title = this.#step ? undefined : contributions.of("compared")?.ownTitle;
    return title ? t("Of these two runs, your class sees only “{title}”.", { title }) : "";
  });

  /** The page is still on its way to what it will show, as after a reload. */
  readonly #isArriving = $derived.by(() => {
    const { route, target, hasPlace } = router;
    if (!hasPlace) return true;
    const awaitsPlayer = learn.name !== "" && !learn.error;
    return !learn.player && (target !== route || awaitsPlayer);
  });

  /** Of a lesson, until the teacher tries something else. */
  readonly #step = $derived.by<Shown | null>(() => {
    const { player, file } = learn;
    if (!player || player.wandered || isPrivatePage() || (file && !sharedFile.id)) return null;
    return { lesson: learn.name, ...(file && { file: sharedFile.id }), step: player.target, running: player.running, answered: player.chosen !== null, ...(presenting.isOn && { logs: true }) };
  });
  /** What the class is to be asked; null if its question is to stay as it is. */
  readonly #question = $derived.by(() => {
    const { player, file } = learn;
    const question = player?.step.question;
    if (classroom.question?.own || this.#isArriving || (file && sharedFile.isOnItsWay)) return null;
    // After a reload, the step that the class votes on is played again.
    const isPlayed = player && (player.running || player.isOnItsWay);
    if (isPlayed && questionId(player) === classroom.question?.id) return null;
    const isSeen = !isPrivatePage() && (!file || sharedFile.id !== "");
    if (!isSeen || !question || question.answers.length < 2 || isPlayed) return { id: "", answers: 0 };
    const cut = (text: string) => cutText(text, textLengthMax);
    const lesson = { title: cut(player.lesson.title), text: cut(question.text), answers: question.answers.map((a) => cut(a.text)) };
    const [id, answers] = [questionId(player), question.answers.length];
    const key = `${file ? sharedFile.id : ""} ${id} ${answers}`;
    if (!firstWordings.has(key)) firstWordings.set(key, lesson);
    return { id, answers, several: hasSeveralRight(question), order: answerOrder(question), lesson: firstWordings.get(key) };
  });
  readonly #source = $derived(shownSource());
  /** Changes with everything that makes it another run. */
  readonly #run = $derived.by(() => {
    // A run reaches the stage before the route names it, so the teacher's consent would be that to the previous run.
    if (isPrivatePage() || sharedFile.needsConsent || contributions.activity.isOpening) return "";
    if (this.#source) return JSON.stringify(this.#source);
    const isRun = contributions.activity.ownsRun || learn.player?.wandered;
    return isRun && onScreen.status && onScreen.seq > 0 ? `${onScreen.runNumber} ${onScreen.runsBegun} ${onScreen.status.branchId} ${onScreen.status.actions}` : "";
  });
  /** The run whose positions the class can follow. */
  #sent = "";
  /** What the class has of it. */
  #known: Run | null = null;
  #added = 0;
  #addedLength = 0;

  /** Must be called while a component is created. */
  start(): void {
    sharedFile.start();
    $effect(() => {
      if (!this.#isTeaching || !this.#step) return;
      this.#sent = "";
      this.#known = null;
      classroom.show(this.#step);
    });
    $effect(() => {
      if (this.#isTeaching && this.#question) classroom.send({ ask: this.#question });
    });
    $effect(() => {
      if (classroom.teaches && !this.#isArriving) this.#keepChosen();
    });
    $effect(() => this.#revealWithLesson());
    $effect(() => {
      const { route } = router;
      if (!this.#isTeaching || !this.#step || route.kind !== "learn") return;
      if (route.link !== classroom.notes.lessonLink) classroom.note({ lessonLink: route.link });
    });
    $effect(() => {
      if (!this.#isTeaching) this.#known = null;
      else if (this.#run) void this.#sendRun(this.#run);
    });
    $effect(() => {
      const timer = setInterval(() => this.#sendPosition(), pausedMillis);
      return () => clearInterval(timer);
    });
  }

  /** A class that has seen the right answer still sees it after a reload of this page. */
  #keepChosen(): void {
    const { player, starting } = learn;
    const kept = classroom.notes.chosen;
    if (player?.chosen) {
      const chosen = { question: questionId(player), answers: player.chosen };
      if (JSON.stringify(chosen) !== JSON.stringify(kept)) classroom.note({ chosen });
    } else if (player && kept?.question === questionId(player)) {
      const hasArrived = !starting && !player.running && !player.isOnItsWay;
      if (hasArrived) untrack(() => player.choose(kept.answers));
    } else if (kept) classroom.note({ chosen: null });
  }

  /** Whoever says what is right has ended the vote. */
  #revealWithLesson(): void {
    const { player } = learn;
    const { question } = classroom;
    if (!this.#isTeaching || !player?.chosen || !player.step.question) return;
    if (question?.id !== questionId(player) || question.right) return;
    classroom.send({ right: rightAnswers(player.step.question) });
  }

  async #sendRun(name: string): Promise<void> {
    this.#sent = "";
    if (this.#source) {
      classroom.show(this.#source, clusterToken());
      this.#known = null;
      this.#follow(name);
      return;
    }
    // The page has all actions, so the core is only asked for a run that the class needs as a whole.
    const shown = untrack(() => onScreen.branches.find((b) => b.id === onScreen.status?.branchId)?.run);
    const run = shown && this.#actionsAddedTo(shown) ? shown : await runs.exportRun();
    const added = run && this.#actionsAddedTo(run);
    const link = run && (await encodeShareLink(added ? create(RunSchema, { config: run.config, actions: added }) : run));
    if (!link || name !== this.#run) return;
    this.#tooLong = link.length > runLengthMax;
    if (this.#tooLong) return;
    if (!added) classroom.show({ run: link });
    else if (added.length > 0) classroom.send({ more: link });
    this.#added = added ? this.#added + 1 : 0;
    this.#addedLength = added ? this.#addedLength + link.length : 0;
    this.#known = run;
    this.#follow(name);
  }

  #follow(name: string): void {
    this.#sent = name;
    this.#last = "";
    this.#sendPosition();
  }

  /** Returns the actions that the class does not know yet, or null if it needs the whole run. */
  #actionsAddedTo(run: Run): Run["actions"] | null {
    const known = this.#known;
    if (!known || this.#added >= addedMax || this.#addedLength > runLengthMax / 2) return null;
    return continues(run, known) ? run.actions.slice(known.actions.length) : null;
  }

  #last = "";
  #lastMillis = 0;

  #sendPosition(): void {
    if (!this.#isTeaching || !this.#sent || this.#sent !== this.#run || isReplay()) return;
    const { leg } = stepping;
    const { micros, seq } = leg?.from ?? { micros: onScreen.nowMicros, seq: onScreen.seq };
    const playing = onScreen.playing && !leg;
    const speed = onScreen.speedIndex;
    const live = showsOwnCluster() ? liveConnection.position : null;
    // The present needs no positions.
    const present = live && !live.paused && !live.byHand;
    void sharedFile.keepPast(live && !present ? live : null);
    const instant = present ? { micros: 0, seq: 0, playing, speed, present } : { micros, seq, playing, speed, ...(live && { past: sharedFile.id }) };
    const scene = contributions.of("scene");
    const captioned = presenting.isOn || scene ? { note: scene?.seq === seq ? cutText(scene.note, noteLengthMax) : "" } : undefined;
    const logs = presenting.isOn || (contributions.focus.panels?.has("logs") ?? panels.logs !== "folded");
    // Each device numbers the events of a live cluster on its own.
    const motion = live ? undefined : leg?.motion;
    const position: Position = { ...instant, motion, region: onScreen.regionId, opened: sharedSelection.opened, logs, captioned };
    const text = JSON.stringify(position);
    const now = performance.now();
    if (text === this.#last || (playing && this.#last.includes(`"playing":true`) && now - this.#lastMillis < playingMillis)) return;
    classroom.send({ position });
    this.#last = text;
    this.#lastMillis = now;
  }
}

export const teaching = new Teaching();
