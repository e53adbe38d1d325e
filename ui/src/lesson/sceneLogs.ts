/** Starts a scene with the logs in its ```logs block. */
import { t } from "../i18n";
import { joinSentences } from "../model/words/format";
import { refuseStart, wordSentence } from "../model/givenLogs/analysis";
import { withGivenLogs } from "../model/givenLogs/givenConfig";
import type { Config } from "../pb/sessionpb/v1/run_pb";
import { loadAnalyzer } from "../source/givenLogs/analyzer";
import { loadAdvice } from "../source/staticSite";
import type { Mistake, Scene } from "./lesson";

/** Returns the settings with these logs, or why there can be none. */
export async function addSceneLogs(config: Config, { line, lines }: NonNullable<Scene["logs"]>): Promise<Config | Mistake> {
  const analyzer = await loadAnalyzer().catch(() => null);
  if (!analyzer) return { line, sentence: joinSentences([t("The logs of this step could not be loaded."), loadAdvice()]) };
  const reading = analyzer.analyze(lines.map(({ text }) => text).join("\n"));
  if (reading.problem) return { line: lines[reading.problem.line - 1]?.line ?? line, sentence: wordSentence(reading.problem.cause) };
  const refusal = refuseStart(reading);
  return refusal ? { line, sentence: refusal } : withGivenLogs(config, reading);
}
