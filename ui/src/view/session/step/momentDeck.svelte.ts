/** Forward and Back in a run without a lesson: from one moment that matters to the next. */
import { t } from "../../../i18n";
import { storeName } from "../../../model/words/describe/names";
import { joinSentences } from "../../../model/words/format";
import { momentBefore, MomentReader } from "../../../model/words/moments/moments";
import { contributions } from "../contributions.svelte";
import { extensions } from "../extensions";
import { onScreen } from "../onScreen.svelte";
import { playback } from "../playback";
import type { Deck } from "./deck";
import { GoalReader } from "./goalReader";
import { Journey, seekTo } from "./journey.svelte";
import { nameFuture, restSeconds } from "./lookAhead";
import { viewpoint } from "./shownMoment.svelte";

/** A load never comes to rest, so one press passes about this many of its events at most. */
const loadEventsMax = 1_500;

export const nameInstant = (): string => `${nameFuture()} ${onScreen.seq} ${JSON.stringify(viewpoint())}`;
const isShown = (instant: string): boolean => instant !== "" && instant === nameInstant();

export class MomentDeck implements Deck {
  readonly #journey = new Journey();
  /** The instant from which Forward has found nothing. */
  #lastInstant = $state("");
  /** The instant at which Forward has stopped in the middle of a load, without a moment. */
  #loadInstant = $state("");

  readonly isMoving = $derived(this.#journey.isMoving);
  readonly isWaiting = $derived(this.#journey.isWaiting);
  readonly isAtEnd = $derived(isShown(this.#lastInstant));

  /** Why Forward shows nothing new, in a sentence; "" if it does. */
  readonly standstill = $derived.by(() => {
    if (this.#journey.isWaiting) return t("The picture will stop when something happens.");
    if (isShown(this.#loadInstant)) return t("Only the load has gone on. Stop it to follow single entries.");
    if (!this.isAtEnd) return "";
    const { opened } = viewpoint();
    const values = { seconds: restSeconds, store: storeName(opened) };
    if (!onScreen.isSimulated) {
      return opened > 0
        ? t("{store} writes nothing more in this recording.", values)
        : t("Nothing more of note happens in this recording.");
    }
    if (opened > 0) return t("{store} has nothing to write in the next {seconds} seconds, unless you act.", values);
    if (contributions.of("compared")) {
      return t("Step follows the first run, where nothing changes in the next {seconds} seconds. Press Play to go on with both.", values);
    }
    const hasHeartbeats = onScreen.regions.some(({ id, leader }) => id === onScreen.regionId && leader && leader.region.members.length > 1);
    return joinSentences([
      onScreen.regions.length > 1
        ? t("Nothing changes in this region in the next {seconds} seconds, unless you act.", values)
        : t("Nothing changes in the next {seconds} seconds, unless you act.", values),
      hasHeartbeats && t("The small dots are heartbeats."),
    ]);
  });

  async forward(): Promise<void> {
    if (this.#journey.isMoving) return this.#journey.hurry();
    if (this.#journey.isWaiting || onScreen.seq === 0) return;
    const hasLoad = onScreen.isSimulated && Boolean(onScreen.config?.workloads.length);
    const goal = contributions.of("goal");
    let passedSeq = 0;
    const isAtEnd = await this.#journey.go(
      (events, from) => {
        const reader = new MomentReader(events, from, viewpoint());
        return goal ? new GoalReader(reader, goal) : reader;
      },
      (found) => {
        if (hasLoad && !found.isFound) passedSeq = found.seq;
        const opening = contributions.of("scene")?.seq ?? 0;
        return opening > onScreen.seq ? { ...found, seq: Math.min(opening, found.seq) } : found;
      },
      hasLoad ? loadEventsMax : undefined,
    );
    if (passedSeq === onScreen.seq) this.#loadInstant = nameInstant();
    if (isAtEnd && !(await extensions.handler("atRest")?.())) this.#lastInstant = nameInstant();
  }

  async back(): Promise<void> {
    const wasAtEnd = this.isAtEnd;
    this.cancel();
    const { seq, knownEvents: events } = onScreen;
    if (!events) return;
    const before = momentBefore(events, wasAtEnd ? seq + 1 : seq, viewpoint())?.seq ?? Math.max(1, events.startSeq);
    const opening = contributions.of("scene")?.seq ?? 0;
    await seekTo(opening < seq ? Math.max(opening, before) : before);
  }

  /** Resolves when the picture shows a live cluster's present. It then goes on to the next moment. */
  async awaitFromPresent(): Promise<void> {
    this.cancel();
    await playback.newest();
    void this.forward();
  }

  /** Takes a moving picture to its moment at once. */
  hurry(): void {
    if (this.isMoving) void this.#journey.hurry();
  }

  prepare(): void {
    this.#journey.prepare();
  }

  /** Stays where the picture is. */
  cancel(): void {
    this.#journey.cancel();
    this.#lastInstant = "";
  }

  end(): void {
    this.#journey.end();
    this.#lastInstant = "";
  }
}
