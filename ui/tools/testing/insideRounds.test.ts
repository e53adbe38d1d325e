/** What counts as the work of a store's loop, on runs of the real core. */
import { expect, test } from "vitest";
import { dropMessage, duplicateMessage, reverseVote } from "../../src/model/actions/builders";
import { movesLoop } from "../../src/model/eventLog/movesLoop";
import { latestRound } from "../../src/model/inside/round";
import { eventsOfEventLog } from "../../src/model/words/moments/moments";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { TypedRun } from "./typedRun";

test.each([
  ["copy", duplicateMessage],
  ["reversal", reverseVote],
])("the %s of a vote is no work of the voter", async (_, change) => {
  const run = await TypedRun.start();
  await run.reset();
  const findVote = () => run.cluster.messages.find(({ type }) => type === MessageType.VOTE_RESPONSE);
  while (!findVote()) await run.step(StepUnit.EVENT);
  const { id, from } = findVote()!;
  await run.core.send({ case: "act", value: { action: change(id) } });

  const { eventLog } = run.core.state;
  const votes = eventLog.events.filter(
    (e) => e.kind === "messageSent" && e.storeId === from && e.message?.type === MessageType.VOTE_RESPONSE,
  );
  expect(votes.map((event) => movesLoop(event, from))).toEqual([true, false]);
  const round = latestRound(eventsOfEventLog(eventLog), run.cluster.seq, from, true);
  expect(votes.map(({ event }) => round.events.includes(event))).toEqual([true, false]);
});

test("the votes that stores send after the user has dropped another are their work", async () => {
  const run = await TypedRun.start();
  await run.reset();
  const findVote = () => run.cluster.messages.find(({ type }) => type === MessageType.VOTE_RESPONSE);
  while (!findVote()) await run.step(StepUnit.EVENT);
  await run.core.send({ case: "act", value: { action: dropMessage(findVote()!.id) } });
  while (!findVote()) await run.step(StepUnit.EVENT);

  const { eventLog } = run.core.state;
  const { id, from } = findVote()!;
  const sending = eventLog.events.find(({ kind, messageId }) => kind === "messageSent" && messageId === id)!;
  expect(latestRound(eventsOfEventLog(eventLog), sending.seq, from, true).events).toContain(sending.event);
});
