/** Parses durations, percentages and bandwidths as users type them. */
import { t } from "../../i18n";
import { CommandSyntaxError } from "./tokenizer";
import { plainQuantity } from "./typedText";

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

/** Parses "64KiB" and returns bytes per second; 0 means unlimited. */
export function parseBandwidth(text: string, what: string): number {
  const match = /^(\d{1,9}(?:\.\d{1,3})?)(b|kb|kib|mb|mib)?(\/s)?$/i.exec(plainQuantity(text));
  if (!match) throw new CommandSyntaxError(text ? t("{quantity} must be a number of bytes per second such as 64KiB, not {text}", { quantity: what, text }) : t("{quantity} must be a number of bytes per second such as 64KiB", { quantity: what }));
  const unit = { b: 1, kb: 1000, kib: 1024, mb: 1e6, mib: 1024 * 1024 }[(match[2] ?? "b").toLowerCase()] ?? 1;
  return Math.round(Number(match[1]) * unit);
}
