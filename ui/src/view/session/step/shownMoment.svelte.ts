/** The caption of the instant that the page shows. */
import { translateListed } from "../../../i18n";
import type { Part } from "../../../lesson/lesson";
import { eventAt, firstSeq, lastSeq } from "../../../model/eventLog/eventLog";
import { eventSentence } from "../../../model/words/describe/events";
import { joinSentences, withFullStop } from "../../../model/words/format";
import { MomentReader, type Viewpoint } from "../../../model/words/moments/moments";
import { describeSituation } from "../../../model/words/moments/situation";
import { contributions } from "../contributions.svelte";
import { onScreen } from "../onScreen.svelte";
import { sharedSelection } from "../sharedSelection.svelte";

/** After a longer jump, reading begins anew. */
const continuedEventsMax = 3_000;

/** Enough to read a caption in, if the run plays in real time. */
const readingMicros = 3_000_000;

export const viewpoint = (): Viewpoint => ({ regionId: onScreen.regionId, opened: sharedSelection.opened });

/** For a change that no moment tells, and for a find that ends in the middle of a moment. "" if time has passed since the event. */
function describeLastEvent(): string {
  const event = eventAt(onScreen.eventLog, onScreen.seq);
  return event?.timeMicros === onScreen.nowMicros && event.kind !== "violation" ? withFullStop(eventSentence(event)) : "";
}

export class ShownMoment {
  #reader: MomentReader | null = null;
  #readerOf = "";

  /** A paused page shows the moment of that instant. One that plays shows the latest, so that it can be read. */
  readonly #latest = $derived.by(() => {
    const { seq, run, runNumber, status, playing, cluster, eventLog } = onScreen;
    if (!run.events || seq > run.events.lastSeq) return {};
    const of = `${runNumber} ${status?.branchId} ${JSON.stringify(viewpoint())}`;
    const readSeq = this.#reader?.seq ?? 0;
    const isJustAhead = readSeq <= seq && seq - readSeq <= continuedEventsMax;
    const isInEventLog = firstSeq(eventLog) <= readSeq + 1 && seq <= lastSeq(eventLog);
    if (this.#reader && of === this.#readerOf && isJustAhead && isInEventLog) this.#reader.skimThrough(eventLog, seq);
    else this.#reader = new MomentReader(run.events, seq, viewpoint()).readThrough(run.events, seq);
    this.#readerOf = of;
    const { moments, lastChangeSeq } = this.#reader;
    moments.splice(0, moments.length - 1);
    const moment = moments.find(({ timeMicros }) => playing || timeMicros === cluster.timeMicros);
    return { moment, isAtChange: !playing && lastChangeSeq === seq };
  });

  /** The note of a scene that has just opened, in English; otherwise "". */
  readonly note = $derived.by(() => {
    const scene = contributions.of("scene");
    return scene?.seq === onScreen.seq ? scene.note : "";
  });

  readonly situation = $derived(
    onScreen.cluster.stores.length > 0 ? describeSituation(onScreen.cluster, onScreen.regionId) : contributions.words.starting,
  );
  readonly caption = $derived.by(() => {
    if (this.note) return translateListed(this.note);
    const { moment, isAtChange } = this.#latest;
    const told = moment?.captionWithRegion ?? ((isAtChange && describeLastEvent()) || undefined);
    const goal = contributions.of("goal");
    if (!goal || onScreen.playing) return told ?? this.situation;
    const { seq, nowMicros } = onScreen;
    if (seq === goal.seq && nowMicros >= goal.micros) return joinSentences([told ?? describeLastEvent(), goal.sentence()]);
    return told ?? goal.stops.find((stop) => stop.seq === seq)?.sentence() ?? this.situation;
  });
  /** The events that the caption tells. */
  readonly events = $derived(this.#latest.moment?.events ?? []);
  /** The cluster has gone on for a while since the caption's moment. */
  readonly isOutdated = $derived.by(() => {
    const { moment } = this.#latest;
    return moment !== undefined && onScreen.cluster.timeMicros - moment.end.timeMicros > readingMicros;
  });
  /** As text, which stays equal while the run goes on. */
  readonly #pointsAt = $derived.by(() => {
    const entries = this.#latest.moment?.entriesIn(onScreen.regionId) ?? [];
    return JSON.stringify(entries.map((entry): Part => ({ kind: "entry", ...entry })));
  });
  /** The entries that the caption is about. */
  readonly pointsAt = $derived(JSON.parse(this.#pointsAt) as Part[]);
}
