/** Parses durations, percentages, rates and bandwidths as users type them. */
import { t } from "../../i18n";
import type { Workload } from "../../pb/sessionpb/v1/fault_pb";
import { rateRange } from "../actions/workloadSettings";
import { CommandSyntaxError } from "./tokenizer";
import { askWhichIsMeant, readNumber } from "./typedNumber";
import { plainQuantity, plainText } from "./typedText";

const units: Record<string, number> = { us: 1, µs: 1, ms: 1000, s: 1_000_000, min: 60_000_000, 毫秒: 1000, 秒: 1_000_000 };

/** Longer numbers would lose their precision as microseconds. */
const durationNumberMax = 1e9;

/** All that a typed duration can mean, in microseconds; see readNumber. The default unit is milliseconds. */
export function readDuration(text: string): number[] {
  const [, number = "", unit = "ms"] = /^(.*?)(us|µs|ms|s|min|毫秒|秒)?$/i.exec(plainQuantity(text)) ?? [];
  const readings = readNumber(number).filter((reading) => reading < durationNumberMax);
  return readings.map((reading) => Math.round(reading * units[unit.toLowerCase()]));
}

/** Asks about a duration with two readings, and names them so that neither has two again. */
export function askWhichDuration(text: string, readings: readonly number[]): string {
  const spell = (micros: number): string => {
    const unit = ["s", "ms"].find((name) => hasFewDecimals(micros, units[name])) ?? "us";
    return `${micros / units[unit]}${unit}`;
  };
  return askWhichIsMeant(text, readings.map(spell));
}

/** Three decimals would look like a group of thousands. */
const hasFewDecimals = (micros: number, unitMicros: number): boolean => micros % (unitMicros / 100) === 0;

/** Parses the duration in a field of its own: "500ms", "1.5 s", "0,05 s" or "1 500". */
export function parseDurationField(text: string, what: string): number {
  const readings = readDuration(text);
  if (readings.length === 0) throw notADuration(text, what);
  if (readings.length > 1) throw new CommandSyntaxError(askWhichDuration(text, readings));
  return readings[0];
}

/** Parses a duration in a command or a lesson. There, a single point is always a decimal point, whatever the language. */
export function parseDuration(text: string, what: string): number {
  const plain = plainQuantity(text);
  // "50,10" is more likely a list of two numbers.
  if (/,.*\d$/.test(plain)) throw notADuration(text, what);
  const hasOnlyAPoint = /^\d+\.\d+\D*$/.test(plain);
  const [asDecimal] = hasOnlyAPoint ? readDuration(text) : [];
  return asDecimal ?? parseDurationField(text, what);
}

function notADuration(text: string, quantity: string): CommandSyntaxError {
  if (!text) return new CommandSyntaxError(t("{quantity} must be a duration such as 50ms or 2s", { quantity }));
  return new CommandSyntaxError(t("{quantity} must be a duration such as 50ms or 2s, not {text}", { quantity, text }));
}

/** Reads a time on a run's clock, in seconds; NaN if it is none. The page shows those with three decimals, so "1,250" has them, too. */
export function readSeconds(text: string): number {
  return readNumber(plainQuantity(text).replace(/s$/i, ""))[0] ?? NaN;
}

/** Parses "20%" and returns parts per million. */
export function parsePercent(text: string, what: string): number {
  const match = /^(\d{1,3}(?:\.\d{1,4})?)%?$/.exec(plainQuantity(text));
  if (!match) throw new CommandSyntaxError(text ? t("{quantity} must be a percentage such as 20%, not {text}", { quantity: what, text }) : t("{quantity} must be a percentage such as 20%", { quantity: what }));
  if (Number(match[1]) > 100) throw new CommandSyntaxError(t("{quantity} must be from 0% to 100%, not {number}%", { quantity: what, number: match[1] }));
  return Math.round(Number(match[1]) * 10_000);
}

/** Parses the commands a second for some clients: "200", "1,000" or "200/s". rateMax is the source's limit, or 0. */
export function parseRate(text: string, workloads: readonly Workload[], rateMax: number): number {
  const { min, max } = rateRange(workloads, rateMax);
  const digits = plainText(text).trim().replace(/\s*\/\s*s$/i, "").replace(/(?<=\d)[,\s](?=\d{3}\b)/g, "");
  const rate = /^\d{1,9}$/.test(digits) ? Number(digits) : NaN;
  if (rate >= min && rate <= max) return rate;
  if (rate > max && max !== rateMax) throw new CommandSyntaxError(t("These clients can send at most {max} commands a second; add more clients", { max }));
  throw new CommandSyntaxError(t("The rate must be a whole number from {min} to {max} commands a second", { min, max }));
}

/** Parses "64KiB" and returns bytes per second; 0 means unlimited. */
export function parseBandwidth(text: string, what: string): number {
  const match = /^(\d{1,9}(?:\.\d{1,3})?)(b|kb|kib|mb|mib)?(\/s)?$/i.exec(plainQuantity(text));
  if (!match) throw new CommandSyntaxError(text ? t("{quantity} must be a number of bytes per second such as 64KiB, not {text}", { quantity: what, text }) : t("{quantity} must be a number of bytes per second such as 64KiB", { quantity: what }));
  const unit = { b: 1, kb: 1000, kib: 1024, mb: 1e6, mib: 1024 * 1024 }[(match[2] ?? "b").toLowerCase()] ?? 1;
  return Math.round(Number(match[1]) * unit);
}

/** The inverse of parseDuration. It never rounds. */
export function printDuration(micros: bigint): string {
  return micros < units.s ? `${Number(micros) / units.ms}ms` : `${Number(micros) / units.s}s`;
}

export function printPercent(ppm: number): string {
  return `${ppm / 10_000}%`;
}

export function printBandwidth(bytes: bigint): string {
  return bytes % 1024n === 0n ? `${bytes / 1024n}KiB` : `${Number(bytes) / 1000}kB`;
}
