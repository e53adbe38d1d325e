/** Puts the phrases of core/phrase into the user's language: the findings about logs, and the answers about given logs. */
import { fromBinary } from "@bufbuild/protobuf";
import { catalog, fill, formatNumber, fromCore, locale, pluralForm } from "../../i18n";
import { LeaderChangeSchema, ListKind, type Answer, type LeaderChange, type Phrase, type Template } from "../../pb/etcdpb/v1/etcdpb_pb";
import type { FoundInLog } from "../../pb/sessionpb/v1/event_pb";
import { formatAlternatives, formatList, formatSeries, joinClauses, joinSentences } from "./format";

const joiners: Readonly<Partial<Record<ListKind, (items: readonly string[]) => string>>> = {
  [ListKind.ALL]: formatList,
  [ListKind.ANY]: formatAlternatives,
  [ListKind.SERIES]: formatSeries,
  [ListKind.CLAUSES]: joinClauses,
  [ListKind.SENTENCES]: joinSentences,
};

/** Words a phrase of this version that has no plural. A template without a translation stays English. */
export const wordSentence = (phrase: Phrase): string => word(phrase, false) ?? "";

/** A recording may have no phrases, or templates that this page does not know. Then all of the text stays English. */
export function wordPhrase(phrase: Phrase | undefined, english: string): string {
  return (phrase && catalog().tag !== "en" ? word(phrase, true) : null) ?? english;
}

function word({ form }: Phrase, isRecorded: boolean): string | null {
  switch (form.case) {
    case "verbatim":
      return form.value;
    case "message":
      return fromCore(form.value);
    case "tenths":
      return formatNumber(Number(form.value) / 10);
    case "dayMicros": {
      const day = new Date(Number(form.value / 1000n));
      return isNaN(day.getTime()) ? null : day.toLocaleDateString(locale(), { month: "short", day: "numeric", timeZone: "UTC" });
    }
    case "list": {
      const items = wordAll(form.value.items, isRecorded);
      return items && (joiners[form.value.kind]?.(items) ?? null);
    }
    case "template":
      return wordTemplate(form.value, isRecorded);
    default:
      return null;
  }
}

function wordAll(phrases: readonly Phrase[], isRecorded: boolean): string[] | null {
  const words = phrases.map((phrase) => word(phrase, isRecorded));
  return words.every((part) => part !== null) ? words : null;
}

/** No real finding is that long. A translation may repeat a value, so a file could otherwise double a text at each level. */
const charactersMax = 10_000;

function wordTemplate({ english, placeholders, values, count }: Template, isRecorded: boolean): string | null {
  const found = catalog().core[`logs\u0004${english}`] ?? (isRecorded ? undefined : english);
  const words = wordAll(values, isRecorded);
  if (found === undefined || !words) return null;
  const named = Object.fromEntries(placeholders.map((name, at) => [name, words[at]]));
  const text = fill(typeof found === "string" ? found : pluralForm(count, found), { count: formatNumber(count), ...named });
  return isRecorded && text.length > charactersMax ? null : text;
}

/** The answer with its texts in the user's language. */
export function wordAnswer(answer: Answer): Answer {
  return {
    ...answer,
    title: wordPhrase(answer.titlePhrase, answer.title),
    notes: answer.notes.map((note, at) => wordPhrase(answer.notePhrases[at], note)),
    findings: answer.findings.map((f) => ({ ...f, text: wordPhrase(f.phrase, f.text), advice: f.advice.map(fromCore) })),
  };
}

const changes = new WeakMap<FoundInLog, LeaderChange>();

export function leaderChangeOf(found: FoundInLog): LeaderChange {
  const change = changes.get(found) ?? fromBinary(LeaderChangeSchema, found.leaderChange);
  changes.set(found, change);
  return change;
}

/** A server that watches etcd without its logs explains a change in a sentence that has no phrase. */
export function describeChange(found: FoundInLog): string {
  const { phrase } = leaderChangeOf(found);
  return phrase ? wordPhrase(phrase, found.text) : fromCore(found.text);
}

/** The first sentence, without the time, for the list of events. */
export function headlineOfChange(found: FoundInLog): string {
  const { headline, headlineText } = leaderChangeOf(found);
  return headline ? wordPhrase(headline, headlineText) : describeChange(found);
}
