/** Forward and Back in a run without a lesson: from one moment that matters to the next. */
import { t } from "../../i18n";
import { storeName } from "../../model/describe/names";
import { momentBefore, momentMicrosMax } from "../../model/moments/moments";
import { SourceKind } from "../../pb/sessionpb/v1/session_pb";
import { commands } from "../session/commands";
import { contributions } from "../session/contributions.svelte";
import { notices } from "../session/notices.svelte";
import { onScreen } from "../session/onScreen.svelte";
import { playback } from "../session/playback";
import { speeds, speedToProto } from "../session/playbackSpeeds";
import { preferences } from "../session/preferences.svelte";
import type { Deck } from "./deck";
import { jumpTo, planLegs } from "./legs";
import { LookAhead, nameFuture, restSeconds, type Destination } from "./lookAhead";
import { viewpoint } from "./shownMoment.svelte";

/** How often a live cluster's new events are searched. The events of one moment have all arrived after that long. */
const pollMillis = 200 + momentMicrosMax / 1000;

export const isLive = (): boolean => onScreen.hello?.sourceKind === SourceKind.LIVE;

const nameInstant = (): string => `${nameFuture()} ${onScreen.seq} ${JSON.stringify(viewpoint())}`;

export class MomentDeck implements Deck {
  #state = $state<"still" | "moving" | "waiting">("still");
  /** The instant from which Forward has found nothing. */
  #lastInstant = $state("");
  #move = new AbortController();
  #isHurried = false;
  /** The event that the picture is on its way to; 0 while that is not known. */
  #targetSeq = 0;
  readonly #lookAhead = new LookAhead();

  readonly isMoving = $derived(this.#state === "moving");

  /** Why Forward shows nothing new, in a sentence; "" if it does. */
  readonly standstill = $derived.by(() => {
    if (this.#state === "waiting") return t("The picture will stop when something happens.");
    if (this.#lastInstant !== nameInstant()) return "";
    const { opened } = viewpoint();
    const values = { seconds: restSeconds, store: storeName(opened) };
    if (!onScreen.isSimulated) {
      return opened > 0
        ? t("{store} writes nothing more in this recording.", values)
        : t("Nothing more of note happens in this recording.");
    }
    if (opened > 0) return t("{store} has nothing to write in the next {seconds} seconds, unless you act.", values);
    return onScreen.regions.length > 1
      ? t("Nothing changes in this region in the next {seconds} seconds, unless you act.", values)
      : t("Nothing changes in the next {seconds} seconds, unless you act.", values);
  });

  async forward(): Promise<void> {
    if (this.#state === "moving") return this.#hurry();
    if (this.#state === "waiting" || onScreen.seq === 0) return;
    const { signal } = (this.#move = new AbortController());
    [this.#state, this.#isHurried, this.#targetSeq] = ["moving", preferences.reducedMotion, 0];
    try {
      await playback.paused();
      // Just after the page has loaded, the part that keeps the events may still be on its way.
      await until(() => onScreen.run.events !== null);
      const found = isLive() ? await this.#await(signal) : await this.#lookAhead.find(onScreen.seq, viewpoint(), signal);
      if (signal.aborted) return;
      const opening = contributions.of("scene")?.seq ?? 0;
      if (found) await this.#travel(opening > onScreen.seq ? { ...found, seq: Math.min(opening, found.seq) } : found, signal);
      else if (this.#lookAhead.hasFailed)
        notices.error(t("The simulation could not look ahead. Your run is unchanged: try again, or press Play."));
      else this.#lastInstant = nameInstant();
    } finally {
      if (!signal.aborted) this.#state = "still";
    }
  }

  async back(): Promise<void> {
    const wasAtEnd = this.#lastInstant === nameInstant();
    this.cancel();
    const { seq, knownEvents: events } = onScreen;
    if (!events) return;
    const before = momentBefore(events, wasAtEnd ? seq + 1 : seq, viewpoint())?.seq ?? Math.max(1, events.startSeq);
    const opening = contributions.of("scene")?.seq ?? 0;
    await playback.seek(opening < seq ? Math.max(opening, before) : before);
  }

  /** Resolves when the picture shows a live cluster's present. It then goes on to the next moment. */
  async awaitFromPresent(): Promise<void> {
    this.cancel();
    await playback.newest();
    void this.forward();
  }

  /** Stays where the picture is. */
  cancel(): void {
    this.#move.abort();
    if (this.#state === "moving" && this.#targetSeq > 0) playback.pause();
    [this.#state, this.#lastInstant] = ["still", ""];
  }

  end(): void {
    this.cancel();
    this.#lookAhead.stop();
  }

  /** A live cluster's next moment may not have happened yet. Until it has, the picture shows the present. */
  async #await(signal: AbortSignal): Promise<Destination | null> {
    const pass = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, pollMillis));
    for (let from = onScreen.seq; !signal.aborted; await pass()) {
      const searched = onScreen.knownEvents?.lastSeq ?? from;
      if (await this.#lookAhead.find(from, viewpoint(), signal)) {
        this.#state = "moving";
        await playback.paused();
        await pass();
        return this.#lookAhead.find(from, viewpoint(), signal);
      }
      from = searched;
      if (signal.aborted || this.#state === "waiting") continue;
      [this.#state, this.#isHurried] = ["waiting", preferences.reducedMotion];
      await playback.seek(from);
      playback.play();
    }
    return null;
  }

  async #travel(to: Destination, signal: AbortSignal): Promise<void> {
    [this.#state, this.#targetSeq] = ["moving", to.seq];
    if (to.seq <= onScreen.seq) return playback.seek(to.seq);
    const speedPpmMin = onScreen.isSimulated ? Number(speedToProto(speeds[0]).speedPpm) : 1;
    for (const leg of planLegs(onScreen.seq, to, speedPpmMin)) {
      // A condition of the user's, or a violation, may pause on the way.
      while (!signal.aborted && onScreen.seq < leg.untilSeq) {
        const from = onScreen.seq;
        await commands.request({ case: "play", value: this.#isHurried ? jumpTo(to.seq) : leg });
        await until(() => !onScreen.playing);
        if (onScreen.seq === from) return;
      }
    }
  }

  async #hurry(): Promise<void> {
    this.#isHurried = true;
    if (this.#targetSeq > 0) await commands.request({ case: "play", value: jumpTo(this.#targetSeq) });
  }
}

async function until(holds: () => boolean): Promise<void> {
  let stop = (): void => {};
  await new Promise<void>((resolve) => {
    stop = $effect.root(() => {
      $effect(() => void (holds() && resolve()));
    });
  });
  stop();
}
