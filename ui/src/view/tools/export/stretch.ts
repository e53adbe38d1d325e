/** Plays a stretch of known events: what an animation shows in each of its frames. */
import { applyEvent } from "../../../model/state/reducer/clusterReducer";
import type { Cluster } from "../../../model/state/state";
import { flightTimeShare, storyPlaybackRate } from "../../../source/playback/playbackRate";
import type { KnownEvents } from "../../../source/source";
import type { Speed } from "../../session/playbackSpeeds";

export interface Instant {
  readonly cluster: Cluster;
  readonly nowMicros: number;
}

/** How long the flight of a message is shown in story mode: longer than on the page, because nobody can pause an animation. */
const flightMicros = 500_000;
const lookAheadEvents = 64;

/** The instant for a time that was typed in whole milliseconds. Many events can have the same time, so the one that is shown comes first. */
export function instantAt(events: KnownEvents, micros: number, shown: Instant): Instant {
  if (Math.round(micros / 1000) === Math.round(shown.nowMicros / 1000)) return shown;
  const nowMicros = Math.min(Math.round(micros), Math.max(shown.nowMicros, events.clusterAt(events.lastSeq).timeMicros));
  return { cluster: events.clusterAt(Math.max(events.startSeq, events.seqAt(nowMicros))), nowMicros };
}

/** The last instant is end, unless there are more than framesMax. */
export function playStretch(events: KnownEvents, fromMicros: number, end: Instant, speed: Speed, frameMicros: number, framesMax: number): readonly Instant[] {
  const toMicros = end.nowMicros;
  const instants: Instant[] = [];
  let cluster = events.clusterAt(Math.max(events.startSeq, events.seqAt(fromMicros)));
  let nowMicros = Math.max(fromMicros, cluster.timeMicros);
  while (instants.length < framesMax) {
    instants.push(nowMicros >= toMicros ? end : { cluster, nowMicros });
    if (nowMicros >= toMicros) break;
    for (let left = frameMicros; left > 0 && nowMicros < toMicros; ) {
      const rate = speed.kind === "fixed" ? speed.ppm / 1e6 : storyRate(events, cluster, nowMicros);
      const [next] = events.eventsBetween(cluster.seq, cluster.seq + 1);
      const reach = Math.min(toMicros, nowMicros + left * rate);
      if (!next || Number(next.timeMicros) > reach) {
        nowMicros = reach;
        break;
      }
      left -= Math.max(0, Number(next.timeMicros) - nowMicros) / rate;
      nowMicros = Math.max(nowMicros, Number(next.timeMicros));
      cluster = applyEvent(cluster, next);
    }
  }
  return instants;
}

function storyRate(events: KnownEvents, cluster: Cluster, nowMicros: number): number {
  const flights = cluster.messages
    .filter((m) => m.dueMicros > nowMicros && m.dueMicros - m.sentMicros < 1_000_000)
    .map((m) => ({ sentMicros: m.sentMicros, dueMicros: m.dueMicros, share: flightTimeShare(m) }));
  const next = flights.length > 0 ? undefined : events.eventsBetween(cluster.seq, cluster.seq + lookAheadEvents).find((e) => e.body.case !== "ticked");
  return storyPlaybackRate({ flights, flightMicros, lagMicros: null, untilNext: next ? Number(next.timeMicros) - nowMicros : 1_000_000 }).rate;
}
