/** The introduction that `make wasm` has recorded. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import type { IntroductionTexts } from "../../lesson/introduction";
import type { SessionState } from "../../model/eventLog/sessionState";
import { decodeOpening } from "./opening";
import { readRecordedLesson } from "./recordedLesson";

const read = (name: string): Buffer => readFileSync(new URL(`../../../build/${name}`, import.meta.url));
const { steps, run } = readRecordedLesson(decodeOpening(read("openings/first-minute.opening")));

test("every step is recorded, in whatever language it is read, and the run ends with the last", () => {
  const languages = Object.values(JSON.parse(read("introduction.json").toString()) as Record<string, IntroductionTexts>);
  expect(new Set(languages.map((texts) => texts.steps.length))).toEqual(new Set([steps.length]));
  expect(run.nowMicros).toBe(steps.at(-1)!.at(-1)!.status!.nowMicros);
});

test("the first step has heartbeats, and ends as it begins, so that it can repeat", () => {
  const [states] = steps;
  const pictureOf = ({ cluster }: SessionState): unknown => ({
    messages: cluster.messages.length,
    followersTimers: cluster.stores.slice(1).map(({ peers }) => peers[0].timer.elapsedTicks),
  });
  expect(pictureOf(states.at(-1)!)).toEqual(pictureOf(states[0]));
  expect(states.map(({ cluster }) => cluster.messages.length)).toContain(4);
});
