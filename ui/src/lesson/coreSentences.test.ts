/** What the real core says in lessons and to bad input has a format in core.pot. */
import { readFileSync } from "node:fs";
import { afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { readCatalog } from "../../tools/gettext/catalogs";
import { activate, english, fromCore } from "../i18n";
import type { Event } from "../pb/sessionpb/v1/event_pb";
import type { CommandInit } from "../source/source";
import { checkLesson } from "./checkLesson";
import { parseLesson } from "./parseLesson";
import { WasmCluster } from "../../tools/lessons/wasmCluster";

const pseudo = readCatalog("en-XA");
let cluster: WasmCluster;
beforeAll(async () => {
  cluster = await WasmCluster.start(new URL("../../build/", import.meta.url));
});
beforeEach(() => activate(pseudo));
afterEach(() => activate(english));

/** Quoted texts, keys and units are the same in every language. */
const englishIn = (text: string): string[] =>
  fromCore(text)
    .replace(/(\S+ = )?"[^"]*"|\S+ = |\bms\b/g, "")
    .match(/[a-z]{2,}/gi) ?? [];

function sentencesOf({ body }: Event): string[] {
  if (body.case === "violation") return [body.value.check, body.value.message];
  return body.case === "storeStopped" || body.case === "assumptionViolated" ? [body.value.reason] : [];
}

async function play(lesson: string): Promise<{ sentences: string[]; hash: string }> {
  const sentences = new Set<string>();
  cluster.onEvents = (events): void => events.flatMap(sentencesOf).forEach((sentence) => sentences.add(sentence));
  await checkLesson(parseLesson(readFileSync(`public/lessons/en/${lesson}.md`, "utf8")), cluster, new AbortController().signal);
  const reply = await cluster.send({ case: "getHash", value: {} });
  return { sentences: [...sentences], hash: reply?.result.case === "hash" ? reply.result.value.hash : "" };
}

test.each([
  "14-forgotten-vote",
  "18-read-from-memory",
  "22-two-majorities",
  "challenge-08-confirmed-then-lost",
  "challenge-09-same-term",
  "challenge-10-slow-clock",
])("the violations and reasons of %s are translated", async (lesson) => {
  const { sentences } = await play(lesson);
  expect(sentences.length).toBeGreaterThan(0);
  expect(sentences.filter((sentence) => englishIn(sentence).length > 0)).toEqual([]);
});

test("a run has the same hash in every language", async () => {
  const { hash } = await play("14-forgotten-vote");
  activate(english);
  expect(hash).toHaveLength(64);
  expect((await play("14-forgotten-vote")).hash).toBe(hash);
});

test("refusals are translated", async () => {
  const config = cluster.state.hello!.configDefault!;
  await cluster.send({ case: "reset", value: { run: { config } } });
  const commands: CommandInit[] = [
    { case: "act", value: { action: { action: { case: "restartStore", value: { storeId: 1n } } } } },
    { case: "act", value: { action: { action: { case: "crashStore", value: { storeId: 99n } } } } },
    { case: "act", value: { action: { action: { case: "deliverMessage", value: { messageId: 999_999n } } } } },
    { case: "seek", value: { seq: 999_999n } },
    { case: "setWatches", value: { watches: [{ id: 1, condition: "pigs fly" }] } },
    { case: "reset", value: { run: { config: { ...config, stores: 99 } } } },
    { case: "reset", value: { run: { config: { ...config, network: { ...config.network!, jitterMicros: 10n ** 9n } } } } },
    { case: "reset", value: { run: { config, nowMicros: -1500n } } },
  ];
  for (const command of commands) {
    const failure = (await cluster.send(command))?.failure ?? "";
    expect(failure, command.case).not.toBe("");
    expect(englishIn(failure), failure).toEqual([]);
  }
});
