/** The speeds that the user can choose. */
import { tc } from "../../i18n";
import { Pace } from "../../pb/sessionpb/v1/session_pb";

/** The minimum time for which a message in flight is visible in story mode. */
const flightMicros = 300_000n;

/** Story mode, or a fixed speed in parts per million. */
export type Speed = { readonly kind: "story" } | { readonly kind: "fixed"; readonly ppm: number };

const fixed = (ppm: number): Speed => ({ kind: "fixed", ppm });

/** From slow to fast. Story is between slow motion and real time, as it slows down only while messages are in flight. */
export const speeds: readonly Speed[] = [
  ...[10_000, 20_000, 50_000, 100_000, 200_000, 500_000].map(fixed),
  { kind: "story" },
  ...[1e6, 2e6, 5e6, 10e6, 20e6, 50e6, 100e6].map(fixed),
];

export const speedIndexDefault = speeds.findIndex((s) => s.kind === "story");

export function speedLabel(speed: Speed): string {
  if (speed.kind === "story") return tc("playback speed", "Story");
  return speed.ppm < 1e6 ? `1/${1e6 / speed.ppm}×` : `${speed.ppm / 1e6}×`;
}

export function speedToProto(speed: Speed) {
  return speed.kind === "story"
    ? { pace: Pace.STORY, flightMicros, speedPpm: 1_000_000n }
    : { pace: Pace.FIXED, speedPpm: BigInt(speed.ppm), flightMicros };
}
