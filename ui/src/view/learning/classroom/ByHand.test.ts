/** A store answers the request that a class was asked about. Without votes, the store's own answer stands. */
import { expect, test } from "vitest";
import { elect, send, until, usePage } from "../../../../tools/testing/page";
import { isVoteRequest } from "../../../model/words/describe/messages";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { byHand } from "./byHand.svelte";

usePage();

async function answerFor(voter: number): Promise<string | undefined> {
  const request = onScreen.cluster.messages.findLast((message) => isVoteRequest(message) && message.to === voter)!;
  await byHand.answer(request);
  return notices.current?.sentence;
}

test("a vote that waits for the disk is judged", async () => {
  await send("timeout S1");
  await until("S1 sends S2 a vote");
  expect(await answerFor(2)).toBe("S2 says yes, as Raft’s rules demand.");
});

test("the run does not go on in search of an answer to an ignored request", async () => {
  await elect();
  await send("timeout S2");
  const before = onScreen.nowMicros;
  expect(await answerFor(3)).toMatch(/^S3 does not answer/);
  expect(onScreen.nowMicros - before).toBeLessThanOrEqual(Number(onScreen.config!.raft!.baseTickMicros));
});
