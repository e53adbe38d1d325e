/** For tests: the real answers about given logs. `make wasm` builds them. */
import { pathToFileURL } from "node:url";
import type { Analysis } from "../../src/model/givenLogs/analysis";
import { wordSentence } from "../../src/model/words/phrase";
import { loadAnalyzer } from "../../src/source/givenLogs/analyzer";
import { useAnalyzerIn } from "../lessons/wasmAnalyzer";

useAnalyzerIn(pathToFileURL(`${import.meta.dirname}/../../build/`));

export const analyzer = await loadAnalyzer();

export function analyze(text: string): Analysis {
  const reading = analyzer.analyze(text);
  if (reading.problem) throw new Error(wordSentence(reading.problem.cause));
  return reading;
}
