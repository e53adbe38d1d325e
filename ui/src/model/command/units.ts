/** Parses durations, percentages, rates and bandwidths as users type them. */
import { t } from "../../i18n";
import type { Workload } from "../../pb/sessionpb/v1/fault_pb";
import { rateRange } from "../actions/workloadSettings";
import { CommandSyntaxError } from "./tokenizer";
import { plainQuantity, plainText } from "./typedText";

const units: Record<string, number> = { us: 1, µs: 1, ms: 1000, s: 1_000_000, min: 60_000_000 };

/** Parses "500ms", "2s", "1.5s" or "300us"; the default unit is milliseconds. */
export function parseDuration(text: string, what: string): number {
  const match = /^(\d{1,9}(?:\.\d{1,6})?)(us|µs|ms|s|min)?$/i.exec(plainQuantity(text));
  if (!match) throw new CommandSyntaxError(text ? t("{quantity} must be a duration such as 50ms or 2s, not {text}", { quantity: what, text }) : t("{quantity} must be a duration such as 50ms or 2s", { quantity: what }));
  return Math.round(Number(match[1]) * units[(match[2] ?? "ms").toLowerCase()]);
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
