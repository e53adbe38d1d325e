/** Formats times, counts and lists. */
import { formatNumber, joinParts, locale, t, tc, tn } from "../../i18n";

/** When the run started, counted from 1970, if times are shown as times of day. 0: they are seconds since the start. */
export let startMicros = 0;
/** They are in the user's time zone. Those of a cluster's logs are in UTC. */
let isLocal = false;

export function showClockTimes(from: number, zone: "UTC" | "local" = "UTC"): void {
  startMicros = from;
  isLocal = zone === "local";
}

/** "2026-12-17T16:52:12.430Z" for a time since 1970, with the digits of the user's time zone if it is to be local. */
function isoTime(micros: number, local: boolean): string {
  const millis = micros / 1000;
  const date = new Date(millis - (local ? new Date(millis).getTimezoneOffset() * 60_000 : 0));
  // A damaged recording may have any number.
  return (Number.isNaN(date.getTime()) ? new Date(0) : date).toISOString();
}

/** "12.430 s": virtual time since the start of the run. Or, of real stores, "16:52:12.430". */
export function formatSeconds(micros: number, decimals = 3): string {
  if (startMicros === 0) return `${formatDecimal(micros / 1e6, decimals)} s`;
  const at = startMicros + Math.round(micros);
  const fraction = String(at % 1_000_000).padStart(6, "0").slice(0, decimals);
  return isoTime(at, isLocal).slice(11, 19) + (fraction && `.${fraction}`);
}

/** "2026-12-17", if clock times are shown. */
export function formatDate(micros: number): string {
  return isoTime(startMicros + micros, isLocal).slice(0, 10);
}

/** "2026-12-17": the user's date at a time since 1970. */
export const localDate = (micros: number): string => isoTime(micros, true).slice(0, 10);

/** "16:52:12": the user's time of day at a time since 1970. It has its date unless it is on the day of sameDayMicros. */
export function formatMoment(micros: number, sameDayMicros: number): string {
  const time = isoTime(micros, true).slice(11, 19);
  return localDate(micros) === localDate(sameDayMicros) ? time : `${localDate(micros)} ${time}`;
}

/** "0.8 s", "12 s", "3 min", "5 h", "12 days". */
export function formatAge(micros: number): string {
  const seconds = micros / 1e6;
  if (seconds < 10) return `${formatDecimal(seconds, 1)} s`;
  if (seconds < 120) return `${Math.round(seconds)} s`;
  const [minutes, hours] = [Math.round(seconds / 60), Math.round(seconds / 3600)];
  if (minutes < 120) return t("{minutes} min", { minutes });
  return hours < 48 ? t("{hours} h", { hours }) : tn(Math.round(hours / 24), "{count} day", "{count} days");
}

/** Formats a duration: "41 ms", "2.5 ms", "300 µs", "1.2 s". */
export function formatDuration(micros: number): string {
  if (micros < 1000) return `${Math.round(micros)} µs`;
  if (micros < 10_000) return `${formatTenths(micros / 1000)} ms`;
  if (micros < 1_000_000) return `${Math.round(micros / 1000)} ms`;
  return `${formatTenths(micros / 1e6)} s`;
}

/** "1.50", with the decimal separator of the language. Not for commands, which always have a point. */
export function formatDecimal(n: number, decimals: number): string {
  return n.toFixed(decimals).replace(".", formatNumber(0.5)[1]);
}

function formatTenths(n: number): string {
  return formatDecimal(n, n.toFixed(1).endsWith(".0") ? 0 : 1);
}

/** Formats a number with separators: "1,284". */
export function formatCount(n: number): string {
  return formatNumber(Math.trunc(n) || 0);
}

export function formatSize(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  if (bytes < 1024 * 1024) return `${formatTenths(bytes / 1024)} KiB`;
  if (bytes < 1024 ** 3) return `${formatTenths(bytes / 1024 ** 2)} MiB`;
  return `${formatTenths(bytes / 1024 ** 3)} GiB`;
}

/** "S1, S2 and S3". */
export function formatList(words: readonly string[]): string {
  return joinList(words, "conjunction", "long");
}

/** "S1, S2 or S3". */
export function formatAlternatives(words: readonly string[]): string {
  return joinList(words, "disjunction", "long");
}

/** "S1, S2, S3": names or other items of one kind. */
export function formatSeries(words: readonly string[]): string {
  return joinList(words, "conjunction", "narrow");
}

const listFormats = new Map<string, Intl.ListFormat>();

function joinList(words: readonly string[], type: Intl.ListFormatType, style: Intl.ListFormatStyle): string {
  if (words.length < 2) return words.join("");
  const key = `${locale()} ${type} ${style}`;
  if (!listFormats.has(key)) listFormats.set(key, new Intl.ListFormat(locale(), { type, style }));
  return joinParts(listFormats.get(key)!.formatToParts(words).flatMap((part) => (part.type === "element" ? ["", part.value] : [part.value, ""])));
}

type Optional = string | false | null | undefined;

function joinWith(parts: readonly Optional[], join: (first: string, second: string) => string): string {
  return parts.reduce<string>((first, second) => (first && second ? join(first, second) : first || second || ""), "");
}

/** "S3, leader, term 4": facts that each stand for themselves. Empty ones are left out, as in the next two functions. */
export function joinFacts(facts: readonly Optional[]): string {
  return joinWith(facts, (first, second) => tc("two facts", "{first}, {second}", { first, second }));
}

/** "S1 is down; S2 is paused". */
export function joinClauses(clauses: readonly Optional[]): string {
  return joinWith(clauses, (first, second) => tc("two clauses", "{first}; {second}", { first, second }));
}

/** Whole sentences, each with its own full stop. */
export function joinSentences(sentences: readonly Optional[]): string {
  return joinWith(sentences, (first, second) => joinParts(["", first, " ", second]));
}

/** Turns text from the core into a sentence of its own. */
export function toSentence(words: string): string {
  const text = words.trim();
  if (text === "") return "";
  const sentence = capitalize(text);
  return /[.!?。！？]$/.test(text) ? sentence : withFullStop(sentence);
}

/** Unlike toSentence, it leaves the first letter alone, which may be that of a name. */
export function withFullStop(sentence: string): string {
  return tc("full stop", "{sentence}.", { sentence });
}

/** "S1 stops: the disk is full"; without a detail, only the statement. */
export function withDetail(statement: string, detail: string): string {
  return detail ? t("{statement}: {detail}", { statement, detail }) : statement;
}

/** "ok (24 ms)"; without a remark, only the statement. */
export function withRemark(statement: string, remark: string): string {
  return remark ? t("{statement} ({remark})", { statement, remark }) : statement;
}

/** A remark in its brackets, for a place apart from its statement. */
export const asRemark = (remark: string): string => withRemark("", remark).trim();

export function capitalize(text: string): string {
  // These names are written in lower case everywhere.
  if (/^(etcd|raftplay)\b/.test(text)) return text;
  return text.charAt(0).toUpperCase() + text.slice(1);
}
