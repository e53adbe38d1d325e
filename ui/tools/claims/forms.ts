/** The known forms of sentences. Each has a pattern and a function that compares the claim with the truth. */
import { formatDuration } from "../../src/model/words/format";

export interface Form<Context> {
  /** Text with placeholders: {stores} is "S1, S2 and S3", {store} is "S1", {n} a number, {time} a duration,
   *  {size} a number of bytes, {entry} is "it" or "entry 8", {named} is "8" or "8 (Oslo)", {…} anything.
   *  In a live cluster's history, {span} is a
   *  duration that may have minutes or hours, {clock} a time of day, and {where} names regions unless there is only one. */
  readonly form: string;
  /** Returns what is wrong, or null. The arguments are what the placeholders stand for. */
  check(args: readonly string[], context: Context): string | null;
}

const placeholders: Readonly<Record<string, string>> = {
  "{stores}": "(S\\d+(?:, S\\d+)*(?: and S\\d+)?)",
  "{store}": "(S\\d+)",
  "{n}": "(\\d+)",
  "{time}": "([\\d.]+ (?:µs|ms|s))",
  "{span}": "([\\d.]+ m?s|\\d+ min \\d+ s|\\d+ h \\d+ min)",
  "{clock}": "((?:[\\d-]{10} )?[\\d:]{8})",
  "{where}": "((?: in region \\d+| in \\d+ regions)?)",
  "{regions}": "(Region \\d+|\\d+(?: of \\d+)? regions)",
  "{size}": "([\\d.]+ (?:B|KiB|MiB))",
  "{entry}": "(it|entry \\d+)",
  "{named}": "(\\d+(?: \\(.*\\))?)",
  "{…}": "(.+?)",
};

const patterns = new Map<string, RegExp>();

function patternOf(form: string): RegExp {
  let pattern = patterns.get(form);
  if (!pattern) {
    const parts = form.split(/(\{[^}]*\})/).map((part) => placeholders[part] ?? part.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"));
    patterns.set(form, (pattern = new RegExp(`^${parts.join("")}$`, "su")));
  }
  return pattern;
}

export interface Match<Context> {
  readonly form: Form<Context>;
  readonly args: readonly string[];
}

/** All forms that a sentence has. There must be exactly one. */
export function matchForms<Context>(forms: readonly Form<Context>[], sentence: string): Match<Context>[] {
  return forms.flatMap((form) => {
    const found = patternOf(form.form).exec(sentence);
    return found ? [{ form, args: found.slice(1) }] : [];
  });
}

/** "S1, S2 and S3" → [1, 2, 3]. */
export function parseStores(text: string): number[] {
  return [...text.matchAll(/S(\d+)/g)].map((m) => Number(m[1]));
}

/** The microseconds that a duration stands for, about. */
export function parseDuration(text: string): number {
  const units: Readonly<Record<string, number>> = { µs: 1, ms: 1000, s: 1_000_000 };
  const [number, unit] = text.split(" ");
  return Number(number) * units[unit];
}

export const wrong = (holds: boolean, detail: string): string | null => (holds ? null : detail);

export function sameStores(shown: string, actual: readonly number[], what: string): string | null {
  const sorted = (ids: readonly number[]) => [...ids].sort((a, b) => a - b).join();
  return wrong(sorted(parseStores(shown)) === sorted(actual), `${what}: ${actual.map((id) => `S${id}`).join(", ") || "none"}`);
}

export function sameDelay(shown: string, dueMicros: number, nowMicros: number, what: string): string | null {
  const actual = formatDuration(Math.max(0, dueMicros - nowMicros));
  return wrong(shown === actual, `${what} in ${actual}`);
}

export function firstWrong(...results: readonly (string | null)[]): string | null {
  return results.find((r) => r !== null) ?? null;
}
