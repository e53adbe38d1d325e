/** Finds the next event of some kind, and plays up to it. */
import { t } from "../../../i18n";
import { momentMicrosMax } from "../../../model/words/moments/moments";
import { SourceKind } from "../../../pb/sessionpb/v1/session_pb";
import { until } from "../../widgets/until.svelte";
import { commands } from "../commands";
import { notices } from "../notices.svelte";
import { onScreen } from "../onScreen.svelte";
import { playback, playCommand } from "../playback";
import { speeds, speedToProto } from "../playbackSpeeds";
import { preferences } from "../preferences.svelte";
import { stepping } from "../stepping.svelte";
import { jumpTo, planLegs, type Leg } from "./legs";
import { LookAhead, type Destination, type StartSearch } from "./lookAhead";

/** How often a live cluster's new events are searched. The events of one moment have all arrived after that long. */
const pollMillis = 200 + momentMicrosMax / 1000;

export const isLive = (): boolean => onScreen.hello?.sourceKind === SourceKind.LIVE;

/** A journey goes around the controls of `playback`, because each of them cancels a step. */
export async function seekTo(seq: number): Promise<void> {
  await Promise.all([onScreen.playing && pause(), commands.request({ case: "seek", value: { seq: BigInt(seq) } })]);
}

const pause = (): Promise<unknown> => commands.request({ case: "pause", value: {} });

export class Journey {
  /** Two journeys must not pull at one picture. */
  static #latest: Journey | undefined;
  #state = $state<"still" | "moving" | "waiting">("still");
  #move = new AbortController();
  #isHurried = false;
  /** The event that the picture is on its way to; 0 while that is not known. */
  #targetSeq = 0;
  readonly #lookAhead = new LookAhead();

  readonly isMoving = $derived(this.#state === "moving");
  /** A live cluster has yet to do what is looked for. */
  readonly isWaiting = $derived(this.#state === "waiting");

  /** choose: where to go, given how far the search has got. Resolves with true if there is nowhere to go. */
  async go(start: StartSearch, choose: (found: Destination) => Destination | null, eventsMax?: number): Promise<boolean> {
    if (Journey.#latest !== this) Journey.#latest?.cancel();
    Journey.#latest = this;
    const { signal } = (this.#move = new AbortController());
    [this.#state, this.#isHurried, this.#targetSeq] = ["moving", preferences.reducedMotion, 0];
    try {
      await playback.paused();
      // Just after the page has loaded, the part that keeps the events may still be on its way.
      await until(() => onScreen.run.events !== null);
      if (signal.aborted) return false;
      const found = isLive() ? await this.#await(start, signal) : await this.#lookAhead.find(onScreen.seq, start, signal, eventsMax);
      if (signal.aborted) return false;
      const destination = found && choose(found);
      if (destination) await this.#travel(destination, signal);
      else if (this.#lookAhead.hasFailed)
        notices.error(() => t("The simulation could not look ahead. Your run is unchanged: try again, or press Play."));
      return !destination && !this.#lookAhead.hasFailed;
    } finally {
      if (!signal.aborted) this.#state = "still";
    }
  }

  /** Stays where the picture is. */
  cancel(): void {
    this.#move.abort();
    if (this.#state === "moving" && this.#targetSeq > 0) void pause();
    this.#state = "still";
  }

  /** Gets ready for the next journey, so that it begins at once. */
  prepare(): void {
    this.#lookAhead.prepare();
  }

  end(): void {
    this.cancel();
    this.#lookAhead.stop();
  }

  /** In a live cluster, it may not have happened yet. Until it has, the picture shows the present. */
  async #await(start: StartSearch, signal: AbortSignal): Promise<Destination | null> {
    const pass = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, pollMillis));
    for (let from = onScreen.seq; !signal.aborted; await pass()) {
      const searched = onScreen.knownEvents?.lastSeq ?? from;
      const found = await this.#lookAhead.find(from, start, signal);
      if (found) {
        if (signal.aborted) break;
        this.#state = "moving";
        await playback.paused();
        if (!found.isSettled) await pass();
        return this.#lookAhead.find(from, start, signal);
      }
      from = searched;
      if (signal.aborted || this.#state === "waiting") continue;
      [this.#state, this.#isHurried] = ["waiting", preferences.reducedMotion];
      await seekTo(from);
      if (!signal.aborted) void commands.request(playCommand());
    }
    return null;
  }

  async #travel(to: Destination, signal: AbortSignal): Promise<void> {
    [this.#state, this.#targetSeq] = ["moving", to.seq];
    if (to.seq <= onScreen.seq) return seekTo(to.seq);
    const speedPpmMin = onScreen.isSimulated ? Number(speedToProto(speeds[0]).speedPpm) : 1;
    for (const leg of planLegs(onScreen.seq, to, speedPpmMin)) {
      // A condition of the user's, or a violation, may pause on the way.
      while (!signal.aborted && onScreen.seq < leg.untilSeq) {
        const from = onScreen.seq;
        await playLeg(this.#isHurried ? jumpTo(to.seq) : leg, signal);
        if (onScreen.seq === from) return;
      }
    }
  }

  /** Takes the picture to its destination at once. */
  async hurry(): Promise<void> {
    this.#isHurried = true;
    if (this.#targetSeq > 0) await commands.request({ case: "play", value: jumpTo(this.#targetSeq) });
  }
}

async function playLeg(leg: Leg, signal: AbortSignal): Promise<void> {
  const motion = leg.speedPpm ? { untilSeq: Number(leg.untilSeq), speedPpm: Number(leg.speedPpm) } : undefined;
  const played = { from: { seq: onScreen.seq, micros: onScreen.nowMicros }, motion };
  const end = (): void => {
    if (stepping.leg === played) stepping.leg = null;
  };
  stepping.leg = played;
  signal.addEventListener("abort", end);
  await commands.request({ case: "play", value: leg });
  await until(() => !onScreen.playing);
  end();
}
