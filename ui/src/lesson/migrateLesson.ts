/**
 * Reads stored lessons as their authors meant them. Each function turns something that earlier
 * versions accepted into today's syntax, when a lesson is opened. The lesson's file stays as it is.
 */
import { t } from "../i18n";
import { plainText } from "../model/command/typedText";
import { hasTerm, wordSentences, type Analysis, type Analyzer, type Reading } from "../model/givenLogs/analysis";
import { latestRevision } from "../model/runs/revision";
import { joinSentences } from "../model/words/format";
import type { Hello } from "../pb/sessionpb/v1/session_pb";
import type { Lesson, ScriptLine } from "./lesson";

/** A `revision` line may name the version that introduced a revision. The index is the revision. */
const versions = ["0.2", "0.3", "0.4"];

/** Returns -1 if the text is no such version. */
export const revisionOfVersion = (text: string): number => versions.indexOf(text);

/** Reports whether a lesson names a revision that the core does not play, so that it may go differently. */
export function hasOtherRevision({ revision }: Lesson, hello: Hello | null): boolean {
  return typeof revision?.value === "number" && revision.value !== latestRevision(hello);
}

export const mayGoDifferently = (): string =>
  t("This lesson was written for another version of raftplay, and may go differently in this one.");

/** Up to 0.3, one name after `only` stood for all commands of its group. New commands do not belong here. */
const groups = [
  "cut repair mend clog loss latency jitter duplicates reorder tail bandwidth",
  "lose hold delay duplicate filters",
  "add remove promote demote leave",
].map((group) => group.split(" "));

/** Adds the commands of the solution that are in a group with an allowed one. */
export function migrateOnly(only: readonly string[], solution: readonly ScriptLine[]): string[] {
  const used = solution.flatMap(({ text }) => {
    const line = plainText(text).toLowerCase();
    const words = line.replace(/^([@#]\S+\s+|region\s+\d+\s+)+/, "").split(/\s+/);
    return words[0] === "change" ? words : words[0];
  });
  const related = groups.filter((group) => group.some((name) => only.includes(name))).flat();
  return [...only, ...related.filter((name) => used.includes(name) && !only.includes(name))];
}

interface MigratedLogs {
  readonly reading: Reading;
  /** The text has several readings, and got the first. */
  readonly ambiguity?: NonNullable<Reading["problem"]>;
  /** Says why the leaders and current terms were left out. That is a mistake if the lesson says that it was written since they count. */
  readonly withoutRoles?: { readonly sentence: string; readonly isMistake: boolean };
}

/** Reads the logs of a scene. Version 0.3 took the first reading of some ambiguous ones. */
export function migrateLogs(text: string, analyzer: Analyzer, revision: Lesson["revision"]): MigratedLogs {
  const written = analyzer.analyze(text);
  const ambiguity = written.problem?.isInStoredLessons ? written.problem : undefined;
  const reading = ambiguity ? analyzer.analyze(ambiguity.choices[0].text) : written;
  return reading.problem ? { reading } : { ...migrateRoles(reading, analyzer, revision), ambiguity };
}

/** Version 0.3 took a leader and a term for a part of the name, so its lessons start without them. */
function migrateRoles(reading: Analysis, analyzer: Analyzer, revision: Lesson["revision"]): MigratedLogs {
  const isOf03 = typeof revision?.value === "number" && revision.value <= revisionOfVersion("0.3");
  const hasRoles = reading.servers.some((server) => server.leads || hasTerm(server));
  const isImpossible = reading.possible === false;
  const stores = reading.stores.map((store) => ({ ...store, term: 0, inTermZero: false, leads: false }));
  if (isImpossible ? analyzer.refute(stores).length > 0 : !(isOf03 && hasRoles)) return { reading };
  const sentence = isImpossible
    ? joinSentences([wordSentences(reading.reason), t("The lesson therefore starts without leaders and current terms.")])
    : t("The lesson names the revision of version 0.3, so it starts without leaders and current terms.");
  const withoutRoles = { sentence, isMistake: revision !== undefined && !isOf03 };
  return { reading: { ...reading, possible: isImpossible || reading.possible, stores }, withoutRoles };
}
