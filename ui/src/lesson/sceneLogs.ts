/** Starts a scene with the logs in its ```logs block. */
import { t } from "../i18n";
import { joinSentences, toSentence } from "../model/words/format";
import { refuseStart, wordSentences, type Analysis, type Problem } from "../model/givenLogs/analysis";
import { withGivenLogs } from "../model/givenLogs/givenConfig";
import { wordSentence } from "../model/words/phrase";
import type { Config } from "../pb/sessionpb/v1/run_pb";
import { loadAnalyzer } from "../source/givenLogs/analyzer";
import { loadAdvice } from "../source/staticSite";
import type { Lesson, Mistake, Scene } from "./lesson";
import { migrateLogs } from "./migrateLesson";

/** Returns the settings with these logs. If they cannot start as they are written, it also says why. */
export async function addSceneLogs(
  config: Config,
  { line, lines }: NonNullable<Scene["logs"]>,
  revision?: Lesson["revision"],
): Promise<{ config: Config; mistake?: Mistake }> {
  const analyzer = await loadAnalyzer().catch(() => null);
  if (!analyzer)
    return { config, mistake: { line, sentence: joinSentences([t("The logs of this step could not be loaded."), loadAdvice()]) } };
  const { reading, withoutRoles } = migrateLogs(lines.map(({ text }) => text).join("\n"), analyzer, revision);
  const { problem } = reading;
  if (problem) return { config, mistake: { line: lines[problem.line - 1]?.line ?? line, sentence: wordProblem(problem) } };
  const refusal = refuseStart(reading);
  if (refusal) return { config, mistake: { line, sentence: refusal } };
  const mistake = withoutRoles?.isMistake ? { line, sentence: withoutRoles.sentence } : undefined;
  return { config: withGivenLogs(config, reading), mistake };
}

/** A lesson has no buttons for the choices, so it says how to write each. */
function wordProblem({ cause, choices }: Problem): string {
  if (choices.length === 0) return wordSentence(cause);
  const ways = choices.map(({ meaning, text }) => {
    const logs = text.split("\n").filter((line) => !line.startsWith("//"));
    return t("{meaning} Write: {logs}.", { meaning: wordSentences(meaning), logs: logs.join("; ") });
  });
  return joinSentences([toSentence(wordSentence(cause)), ...ways]);
}

/** Where the stage differs from the logs of a lesson. */
function warnOfStart({ servers, oldLeader, startDifferences }: Analysis): string[] {
  const differences = startDifferences.map(wordSentence);
  if (!oldLeader) return differences;
  const values = { leader: servers[oldLeader.server].name, term: oldLeader.term };
  const advice = t("{leader} is taken to be the latest leader. If it is the old leader of term {term}, give it that term.", values);
  return [advice, ...differences];
}

/** What an author should know about logs that do start: other readings, ignored parts, and where the stage differs. */
export async function logWarnings(lesson: Lesson): Promise<Mistake[]> {
  const blocks = lesson.steps.flatMap(({ scene }) => scene?.logs ?? []);
  // If it cannot be loaded, the check reports that.
  const analyzer = blocks.length > 0 ? await loadAnalyzer().catch(() => null) : null;
  return blocks.flatMap(({ line, lines }) => {
    if (!analyzer) return [];
    const { reading, ambiguity, withoutRoles } = migrateLogs(lines.map(({ text }) => text).join("\n"), analyzer, lesson.revision);
    if (reading.problem) return [];
    const ofStart = !withoutRoles ? warnOfStart(reading) : withoutRoles.isMistake ? [] : [withoutRoles.sentence];
    // Logs that were rewritten have their ignored parts as comments, which the author has not written.
    const remarks = reading.remarks.map(wordSentence).map((remark) => (ambiguity ? remark.replaceAll("// ", "") : remark));
    const warnings = [...remarks, ...ofStart].map((sentence) => ({ line, sentence }));
    if (!ambiguity) return warnings;
    const sentence = joinSentences([wordProblem(ambiguity), t("The lesson uses the first reading.")]);
    return [{ line: lines[ambiguity.line - 1]?.line ?? line, sentence }, ...warnings];
  });
}
