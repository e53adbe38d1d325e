/** Turns an election timeout and a heartbeat interval, as a user types them, into ticks of a length that suits both. */
import { t } from "../../i18n";
import type { RaftOptions } from "../../pb/sessionpb/v1/run_pb";

export type Timers = Pick<RaftOptions, "baseTickMicros" | "electionTicksMin" | "heartbeatTicks">;

/** Longer ticks make fewer events. */
const tickMillis = [100, 50, 20, 10, 5, 2, 1];
/** With fewer ticks, there would be too few different timeouts to draw from. */
const electionTicksWanted = 10;
/** As in core/sim/config.go. */
const electionTicksMax = 1_000;

export const timerMillis = (ticks: number, { baseTickMicros }: Timers): number => (ticks * Number(baseTickMicros)) / 1000;

/** "150", "150 ms", "1.5 s" or "1,500"; NaN for anything else. */
function parseMillis(text: string): number {
  const plain = text
    .normalize("NFKC")
    .replace(/[\s\p{Cf}]/gu, "")
    .replace(/,(?=\d{3}(\D|$))/g, "")
    .replace(/[,。]/, ".");
  const [, number, unit = "ms"] = /^(\d+\.?\d*|\.\d+)(ms|s|毫秒|秒)?$/i.exec(plain) ?? [];
  const micros = Math.round(Number(number) * (/^(s|秒)$/i.test(unit) ? 1e6 : 1e3));
  return micros / 1000;
}

/** Returns what is wrong in a sentence, if something is. */
export function parseTimers(electionText: string, heartbeatText: string): Timers | string {
  const election = parseMillis(electionText);
  const heartbeat = parseMillis(heartbeatText);
  const isValid = (millis: number): boolean => Number.isInteger(millis) && millis >= 1;
  if (!isValid(election)) return t("Enter the election timeout as a whole number of milliseconds, such as 150.");
  if (!isValid(heartbeat)) return t("Enter the time between heartbeats as a whole number of milliseconds, such as 50.");
  if (heartbeat >= election) return t("The election timeout must be longer than the time between heartbeats.");
  if (election > electionTicksMax * tickMillis[0])
    return t("The election timeout can be at most {seconds} s.", { seconds: (electionTicksMax * tickMillis[0]) / 1000 });
  const tick =
    tickMillis.find((millis) => election % millis === 0 && heartbeat % millis === 0 && election / millis >= electionTicksWanted) ?? 1;
  if (election / tick > electionTicksMax) return t("With so long a timeout, round both times to 100 ms.");
  return { baseTickMicros: BigInt(tick * 1000), electionTicksMin: election / tick, heartbeatTicks: heartbeat / tick };
}
