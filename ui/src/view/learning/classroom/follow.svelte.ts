/** Shows what the teacher shows. Runs repeat exactly, so the page computes them itself and only needs actions and positions. */
import { untrack } from "svelte";
import { t } from "../../../i18n";
import type { Run } from "../../../pb/sessionpb/v1/run_pb";
import { Pace, StepUnit } from "../../../pb/sessionpb/v1/session_pb";
import { followRun } from "../../../source/simulation/followRun";
import { learn } from "../lessons/learn.svelte";
import { liveConnection } from "../../live/connection/liveConnection.svelte";
import { router } from "../../session/navigation/router.svelte";
import { noFocus } from "../../session/activity";
import { commands } from "../../session/commands";
import { contributions } from "../../session/contributions.svelte";
import { extensions } from "../../session/extensions";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { showRegion } from "../../session/showRegion";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { classPlace } from "./classPlace";
import { classroom, type Position, type Shown } from "./classroom.svelte";
import { RunReader } from "./runReader";
import { canOpen, goToInstant, isAtOtherInstant, isShownHere, openShown, placeOf } from "./shownSource.svelte";

type ShownRun = Extract<Shown, { readonly run: string }>;

/** How long a step may still play after the teacher's has ended. */
const lateMillisMax = 1500;
/** The page may be as far from the teacher's position as the teacher has recently moved between this many reports. */
const reportsLateMax = 3;
const retryMillis = 5000;

class Following {
  /** What the page has begun to open, and what it has opened, as placeOf names them. */
  #requested: string | null = null;
  #arrived: string | null = null;
  /** Increases whenever the page has to open it again. */
  #returns = $state(0);
  readonly #mayWatch = $derived(classroom.role === "student" && classroom.live !== null);
  /** The same rules arrive again with each connection, which calls nobody back. */
  readonly #callsBack = $derived(classroom.rules.back);
  readonly #isLocked = $derived(classroom.rules.locked);
  readonly #begun = $derived((onScreen.seq > 0 || !onScreen.isSimulated) && onScreen.condition.kind === "running");
  readonly #position = $derived(classroom.follows && classroom.shown?.lesson === undefined && this.#begun && !contributions.activity.guided ? classroom.position : null);
  readonly #region = $derived(onScreen.regions.find((r) => r.id === this.#position?.region)?.id);
  readonly #store = $derived(this.#position?.opened);
  readonly #logs = $derived(this.#position?.logs);
  /** Between two runs of the teacher's there is no position for a moment, and the page should stay as it is. */
  #wasCaptioned = false;
  readonly #isCaptioned = $derived.by(() => {
    const followsRun = classroom.follows && classroom.shown !== null && classroom.shown.lesson === undefined;
    return (this.#wasCaptioned = followsRun && (classroom.position ? Boolean(classroom.position.captioned) : this.#wasCaptioned));
  });
  readonly #hasLogsAtStage = $derived(sharedSelection.opened === 0 && (this.#isCaptioned || (classroom.follows && classroom.shown?.lesson !== undefined && classroom.shown.logs === true)));

  /** Must be called while a component is created. */
  start(): void {
    $effect(() => {
      if (!classroom.follows) return;
      const whyHeld = (): string => t("Your teacher keeps everybody together at the moment.");
      const holds = classroom.rules.locked && classroom.shown ? whyHeld : undefined;
      const userMoved = () => void (classroom.away = classroom.shown !== null);
      const admit = () => {
        if (!holds && contributions.activity.ownsRun) userMoved();
        return holds ?? null;
      };
      const remove = extensions.use({ follows: true, holds, userMoved, admit });
      return () => {
        remove();
        notices.dismiss(notices.all.find(({ sentence }) => sentence === whyHeld()));
      };
    });
    $effect(() => {
      const { follows, shown } = classroom;
      void this.#returns;
      return follows && shown ? this.#show(shown) : undefined;
    });
    $effect(() => {
      if (classroom.follows && classroom.position && this.#begun) untrack(() => void this.#catchUp());
    });
    // The page changes its view when the teacher does. In between, the student can look elsewhere.
    $effect(() => {
      void onScreen.runNumber;
      const [region, store] = [this.#region, this.#store];
      untrack(() => {
        if (region) showRegion(region);
        if (typeof store === "number" && Number.isInteger(store) && store >= 0) sharedSelection.opened = store;
      });
    });
    $effect(() => {
      const logs = this.#logs;
      if (typeof logs === "boolean") panels.logs = logs ? "open" : "folded";
    });
    // As on the teacher's slide, the caption is above the stage, and the logs are next to it.
    $effect(() => {
      if (!this.#isCaptioned) return;
      return extensions.use({
        get scene() {
          const { captioned, seq = 0 } = classroom.position ?? {};
          return captioned?.note ? { note: String(captioned.note), seq, keySeq: 0 } : undefined;
        },
      });
    });
    $effect(() => {
      if (!this.#hasLogsAtStage) return;
      return extensions.use({
        get focus() {
          const { step, panels, pointsAt, named, typed, hidesCommits, isAsking } = contributions.activity.focus ?? noFocus;
          return { step, pointsAt, named, typed, hidesCommits, isAsking, panels: new Set([...(panels ?? (["details", "events", "checks", "commands"] as const)), "logs" as const]) };
        },
      });
    });
    // Whoever acts tries something of their own.
    $effect(() => {
      if (classroom.follows && learn.player?.wandered) untrack(() => this.#leave());
    });
    $effect(() => {
      if (this.#callsBack > 0 || this.#isLocked) untrack(() => classroom.away && void this.back());
    });
    // The server's live cluster can only be watched while the teacher shows it.
    $effect(() => {
      if (!this.#mayWatch) return;
      return () => {
        if (classroom.clusters) return;
        if (router.route.kind === "class") void this.back();
        classPlace.end();
      };
    });
    // Going to another instant is no way out of a locked class.
    $effect(() => {
      const { position, rules } = classroom;
      const isMoved = router.route.kind === "class" ? isAtOtherInstant() : onScreen.seq !== position?.seq || onScreen.nowMicros !== position.micros;
      const isElsewhere = position && !position.playing && isMoved;
      if (!rules.locked || !isElsewhere || !this.#begun) return;
      untrack(() => {
        this.#reached = null;
        void this.#catchUp();
      });
    });
  }

  async back(): Promise<void> {
    if (learn.player?.wandered) await learn.player.returnToLesson();
    this.#requested = this.#arrived = null;
    classroom.away = false;
    this.#returns++;
  }

  /** The student has begun something else. */
  #leave(): void {
    if (classroom.rules.locked) void this.back();
    else classroom.away = true;
  }

  /** Returns how to stop waiting, if it waits for something. */
  #show(shown: Shown): (() => void) | undefined {
    const place = placeOf(shown);
    if (!canOpen(shown)) return undefined;
    if (!isShownHere(shown)) {
      if (this.#requested !== place) {
        this.#requested = place;
        this.#arrived = null;
        untrack(() => void this.#request(shown, place));
      }
      return undefined;
    }
    this.#requested = null;
    if (shown.lesson === undefined) {
      if (!("run" in shown) && this.#arrived !== place) {
        this.#arrived = place;
        this.#reached = null;
      }
      if (this.#begun) untrack(() => void this.#catchUp());
      return undefined;
    }
    this.#arrived = place;
    const { player } = learn;
    if (!player || learn.starting) return undefined;
    untrack(() => void player.goTo(shown.step));
    if (player.stepIndex !== shown.step) return undefined;
    if (shown.answered && !player.chosen && !player.running && player.step.question) {
      untrack(() => player.choose(classroom.vote));
    }
    if (shown.running || !player.running) return undefined;
    const timer = setTimeout(() => player.running && void player.next(), lateMillisMax);
    return () => clearTimeout(timer);
  }

  /** The load may fail, or the student may interrupt it. */
  async #request(shown: Shown, place: string): Promise<void> {
    const request = ++this.#requests;
    await openShown(shown);
    await new Promise((resolve) => setTimeout(resolve, retryMillis));
    if (request !== this.#requests || this.#requested !== place) return;
    this.#requested = null;
    this.#returns++;
  }

  readonly #reader = new RunReader();
  #requests = 0;
  #catchingUp = false;
  /** The run that the page has opened, and the last position that it has gone to. */
  #opened: ShownRun | null = null;
  #reached: Position | null = null;
  #paces: readonly number[] = [];

  /** Opens the teacher's run and goes to the teacher's position, until there is nothing new. */
  async #catchUp(): Promise<void> {
    if (this.#catchingUp) return;
    this.#catchingUp = true;
    try {
      for (let run = this.#followed; run; run = this.#followed) {
        const { position } = classroom;
        if ("run" in run && (run !== this.#opened || this.#arrived !== "")) await this.#open(run);
        else if (position && position !== this.#reached) await this.#move(position);
        else break;
      }
    } finally {
      this.#catchingUp = false;
    }
  }

  /** What the teacher shows, if this page goes to its positions. */
  get #followed(): Shown | null {
    const { follows, shown } = classroom;
    return follows && shown?.lesson === undefined && shown && isShownHere(shown) ? shown : null;
  }

  async #open(shown: ShownRun): Promise<void> {
    const { signal } = onScreen;
    await playback.paused();
    const run = await this.#reader.read([shown.run, ...(shown.more ?? [])]);
    if (!run || signal.aborted || !this.#followed || !("run" in this.#followed)) return;
    const isFirst = this.#arrived !== "";
    this.#arrived = "";
    this.#opened = shown;
    if (!isFirst && (await addTeachersActions(run))) {
      if (classroom.position?.playing && !signal.aborted) playback.play();
      return;
    }
    this.#reached = null;
    const { position } = classroom;
    if (position && classroom.shown === shown) Object.assign(run, { byTime: true, nowMicros: BigInt(position.micros) });
    if (signal.aborted) return;
    await runs.open(run, { isLed: true, about: { origin: t("Your teacher’s run") } });
  }

  /** While the teacher plays, this page plays too, and is only corrected. */
  async #move(position: Position): Promise<void> {
    const pace = this.#reached?.playing ? Math.abs(position.micros - this.#reached.micros) : 0;
    this.#reached = position;
    if (position.present) {
      liveConnection.skipToPresent();
      return;
    }
    this.#paces = [...this.#paces.slice(-7), pace];
    const far = Math.abs(position.micros - onScreen.nowMicros) > reportsLateMax * Math.max(...this.#paces);
    const { signal } = onScreen;
    if (!position.playing || far) await this.#goTo(position, signal);
    if (position.playing && !signal.aborted && (!onScreen.playing || onScreen.speedIndex !== position.speed)) {
      playback.play(position.speed);
    }
    const { motion } = position;
    if (motion && !signal.aborted && [motion.untilSeq, motion.speedPpm].every(Number.isSafeInteger)) {
      await commands.request({ case: "play", value: { pace: Pace.FIXED, untilSeq: BigInt(motion.untilSeq), speedPpm: BigInt(motion.speedPpm) } });
    }
  }

  async #goTo(position: Position, signal: AbortSignal): Promise<void> {
    await playback.paused();
    if (signal.aborted) return;
    if (router.route.kind === "class") {
      await goToInstant(position);
      return;
    }
    const { micros, seq } = position;
    const nowMicros = BigInt(micros);
    if (seq > onScreen.headSeq) await commands.request({ case: "step", value: { unit: StepUnit.TIME, nowMicros } });
    if (!signal.aborted && (onScreen.seq !== seq || onScreen.nowMicros !== micros)) await commands.request({ case: "seek", value: { seq: BigInt(seq), nowMicros } });
  }
}

export const following = new Following();

/** Is followRun for the run on the stage. The actions that it adds are not the student's, so they do not make it one of their runs. */
async function addTeachersActions(run: Run): Promise<boolean> {
  const { kept, simulation } = runs;
  kept?.follow(null);
  const hasFollowed = simulation !== null && (await followRun(simulation, run));
  if (runs.kept === kept) kept?.follow(simulation, simulation?.wholeRun);
  return hasFollowed;
}
