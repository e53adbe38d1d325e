/** How the page plays to a moment: quickly over the wait for it, and slowly while the messages travel that bring it about. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { isHeartbeat } from "../../../model/state/messageFate";
import { Pace, type PlaySchema } from "../../../pb/sessionpb/v1/session_pb";
import type { Destination } from "./lookAhead";

export type Leg = MessageInitShape<typeof PlaySchema> & { readonly untilSeq: bigint };

/** In wall time. */
const waitMicros = 1_000_000;
const flightMicros = 700_000;
/** The slow part is as long as this many flights at most. */
const flightsMax = 3;
/** More events cannot be shown in that time. */
const playedEventsMax = 3_000;
const speedPpmMax = 100e6;

export const jumpTo = (seq: number): Leg => ({ pace: Pace.INSTANT, untilSeq: BigInt(seq) });

export function planLegs(from: number, { seq, events }: Destination, speedPpmMin: number): Leg[] {
  const start = events.clusterAt(Math.max(from, seq - playedEventsMax, events.startSeq));
  const between = events.eventsBetween(start.seq, seq);
  const endMicros = Number(between.at(-1)?.timeMicros ?? 0);
  const sent = between.flatMap(({ body }) => (body.case === "messageSent" && body.value.message) || []);
  const arriving = [...start.messages, ...sent].filter((m) => !isHeartbeat(m.type) && m.dueMicros <= endMicros);
  const last = arriving.at(-1);
  const flight = last ? Math.max(1, Number(last.dueMicros) - Number(last.sentMicros)) : 0;
  const first = arriving.find((m) => m.dueMicros > endMicros - (flightsMax - 1) * flight);
  const slowMicros = first ? Math.max(start.timeMicros, Number(first.sentMicros), endMicros - flightsMax * flight) : endMicros;
  const slowSeq = Math.min(seq, events.seqAt(slowMicros));
  const leg = (untilSeq: number, speed: number): Leg => {
    const ppm = Math.max(speedPpmMin, Math.round(speed * 1e6));
    return ppm > speedPpmMax ? jumpTo(untilSeq) : { pace: Pace.FIXED, speedPpm: BigInt(ppm), untilSeq: BigInt(untilSeq) };
  };
  const slowSpeed = flight / flightMicros;
  return [jumpTo(start.seq), leg(slowSeq, Math.max(slowSpeed, (slowMicros - start.timeMicros) / waitMicros)), leg(seq, slowSpeed)];
}
