/** Sends what the teacher's page shows to the class. */
import { create } from "@bufbuild/protobuf";
import { untrack } from "svelte";
import { t } from "../../i18n";
import { formatRoute } from "../../model/navigation/route";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { continues } from "../../source/simulation/branchLists";
import { encodeShareLink } from "../../source/runs/shareLink";
import { learn } from "../learn/learn.svelte";
import { liveConnection } from "../live/liveConnection.svelte";
import { presenting } from "../navigation/presenting.svelte";
import { router } from "../navigation/router.svelte";
import { contributions } from "../session/contributions.svelte";
import { onScreen } from "../session/onScreen.svelte";
import { panels } from "../session/panels.svelte";
import { runs } from "../session/runs";
import { sharedSelection } from "../session/sharedSelection.svelte";
import { stepping } from "../session/stepping.svelte";
import { classroom, type Position, type Question, type Shown } from "./classroom.svelte";
import { clusterToken, sharedFile, shownSource, showsOwnCluster } from "./shownSource.svelte";
import { withNoticeForEarlierPages } from "./versions";

/** How often the class is told the position while the page plays, and while the teacher goes from one instant to another. */
const playingMillis = 250;
const pausedMillis = 50;
/** The server accepts 64 KB in one message, and as much that continues a run, in up to 100 messages. */
const runLengthMax = 60_000;
const addedMax = 90;
/** The server keeps no more of each text of a question. */
const textLengthMax = 500;
/** A position must stay as small as the message of a student. */
const noteLengthMax = 200;

/** The server counts the votes on another wording apart, so a question keeps its words when the teacher changes the language. */
const firstWordings = new Map<string, Question["lesson"]>();

class Teaching {
  #tooLong = $state(false);
  /** Why the class does not see what the page shows, in a sentence; "" if it does. */
  readonly unseen = $derived.by(() => {
    if (classroom.clusters) return "";
    if (router.route.kind === "live") return showsOwnCluster() ? "" : t("Your class can only watch the live cluster of this page’s own server.");
    if (sharedFile.failure) return sharedFile.failure;
    return this.#run && this.#tooLong ? t("This run has too many actions for your class to follow.") : "";
  });

  /** Of a lesson, until the teacher tries something else. */
  readonly #step = $derived.by<Shown | null>(() => {
    const { player, file } = learn;
    if (!player || player.wandered || (file && !sharedFile.id)) return null;
    return { lesson: learn.name, ...(file && { file: sharedFile.id }), step: player.target, running: player.running, answered: player.answer >= 0, ...(presenting.isOn && { logs: true }) };
  });
  readonly #question = $derived.by(() => {
    const { player, file } = learn;
    const question = player?.step.question;
    if (classroom.question?.own) return null;
    const isSeen = !file || sharedFile.id !== "";
    if (!isSeen || !question || question.answers.length < 2 || player.running) return { id: "", answers: 0 };
    const cut = (text: string) => text.slice(0, textLengthMax);
    const lesson = { title: cut(player.lesson.title), text: cut(question.text), answers: question.answers.map((a) => cut(a.text)) };
    const [id, answers] = [`${learn.name}/${player.stepIndex}`, question.answers.length];
    const key = `${file ? sharedFile.id : ""} ${id} ${answers}`;
    if (!firstWordings.has(key)) firstWordings.set(key, lesson);
    return { id, answers, lesson: firstWordings.get(key) };
  });
  readonly #source = $derived(shownSource());
  /** Changes with everything that makes it another run. */
  readonly #run = $derived.by(() => {
    if (this.#source) return JSON.stringify(this.#source);
    const isRun = contributions.activity.ownsRun || (learn.player?.wandered && !sharedFile.needsConsent);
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
      if (!classroom.connected || !this.#step) return;
      this.#sent = "";
      this.#known = null;
      classroom.show(this.#step);
    });
    $effect(() => {
      // After a reload, the class still has its question.
      const loading = !learn.player && formatRoute(router.target).startsWith("#learn/");
      if (classroom.connected && !loading && this.#question) classroom.send({ ask: this.#question });
    });
    // Whoever says what is right has ended the vote.
    $effect(() => {
      if (this.#step?.lesson !== undefined && this.#step.answered && classroom.question?.open && !classroom.question.own) classroom.send({ reveal: true });
    });
    $effect(() => {
      if (!classroom.connected) this.#known = null;
      else if (this.#run) void this.#sendRun(this.#run);
    });
    $effect(() => {
      const timer = setInterval(() => this.#sendPosition(), pausedMillis);
      return () => clearInterval(timer);
    });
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
    if (!this.#sent || this.#sent !== this.#run) return;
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
    const captioned = presenting.isOn || scene ? { note: scene?.seq === seq ? scene.note.slice(0, noteLengthMax) : "" } : undefined;
    const logs = presenting.isOn || (contributions.focus.panels?.has("logs") ?? panels.logs !== "folded");
    // Each device numbers the events of a live cluster on its own.
    const motion = live ? undefined : leg?.motion;
    const position: Position = { ...instant, motion, region: onScreen.regionId, opened: sharedSelection.opened, logs, captioned };
    const text = JSON.stringify(position);
    const now = performance.now();
    if (text === this.#last || (playing && this.#last.includes(`"playing":true`) && now - this.#lastMillis < playingMillis)) return;
    // A recording or a live cluster has the same events in every version.
    classroom.send({ position: this.#source ? position : withNoticeForEarlierPages(position) });
    this.#last = text;
    this.#lastMillis = now;
  }
}

export const teaching = new Teaching();
