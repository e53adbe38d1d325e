import { beforeAll, beforeEach, expect, test } from "vitest";
import { duplicateMessage, reverseVote } from "../../src/model/actions/builders";
import type { LoggedEvent } from "../../src/model/eventLog/loggedEvent";
import type { Selection } from "../../src/model/navigation/selection";
import { eventSentence } from "../../src/model/words/describe/events";
import type { Answer } from "../../src/model/words/why/answer";
import { eventsOf, Past } from "../../src/model/words/why/past";
import { questionsAbout } from "../../src/model/words/why/questions";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { TypedRun } from "./typedRun";

let run: TypedRun;
beforeAll(async () => {
  run = await TypedRun.start();
});
beforeEach(() => run.elect(({ raft }) => Object.assign(raft!, { preVote: false, checkQuorum: false, leaseReads: false })));

const events = (): readonly LoggedEvent[] => run.core.state.eventLog.events;
const sentencesOf = ({ steps }: Answer): string[] => steps.map(({ sentence }) => sentence);

function ask(about: Selection): Answer {
  return questionsAbout(new Past(eventsOf(run.core.state.eventLog)), about, 1)[0].answer();
}

/** S2 asks for votes in term 2, and in term 3 before any answer has arrived. */
async function timeOutTwice(betweenMicros: number): Promise<void> {
  await run.type("timeout S2");
  if (betweenMicros > 0) await run.pass(betweenMicros);
  await run.type("timeout S2");
  await run.pass(300_000);
}

test.each([0, 1000, 12_000])("after two timeouts %i µs apart, the leader's election is the second one", async (micros) => {
  await timeOutTwice(micros);
  const answer = ask({ kind: "store", id: 2 });
  expect(sentencesOf(answer)).toEqual([
    "S2's election timer is fired manually, and it asks for votes in term 3.",
    expect.stringMatching(/becomes leader of term 3\.$/),
  ]);
  const cited = answer.steps.flatMap(({ messageIds }) => messageIds);
  const terms = events().flatMap(({ message }) => (message && cited.includes(message.id) ? message.term : []));
  expect(new Set(terms)).toEqual(new Set([3]));
});

test.each([
  ["granted", 0, []],
  ["granted", 1000, []],
  ["granted", 12_000, []],
  ["refused", 0, ["cut S1 S2", "put city Kyoto"]],
  ["refused", 12_000, ["cut S1 S2", "put city Kyoto"]],
])("each vote request, and each vote that is %s, follows from the timeout of its term (%i µs apart)", async (_, micros, lines) => {
  for (const line of lines) await run.type(line);
  await run.pass(100_000);
  await timeOutTwice(micros);
  const types = [MessageType.VOTE, MessageType.VOTE_RESPONSE];
  const sent = events().filter(({ kind, message }) => kind === "messageSent" && types.includes(message!.type) && message!.term > 1);
  expect(new Set(sent.map(({ message }) => message!.term))).toEqual(new Set([2, 3]));
  for (const event of sent) {
    const { seq, message } = event;
    const timeouts = sentencesOf(ask({ kind: "event", seq })).filter((sentence) => sentence.includes("fired manually"));
    expect(timeouts, eventSentence(event)).toEqual([
      `S2's election timer is fired manually, and it asks for votes in term ${message!.term}.`,
    ]);
  }
});

test("a candidate is asked about its newest election, which follows the one that has failed", async () => {
  await run.type("partition S2");
  await run.type("timeout S2");
  while (run.cluster.stores[1].peers[0].term < 3) await run.pass(100_000);
  const answer = ask({ kind: "store", id: 2 });
  expect(answer.question).toBe("Why did S2 start an election?");
  expect(sentencesOf(answer).slice(-2)).toEqual([
    "S2 asks for votes in term 2, but does not get a majority in time.",
    "S2 knows no leader. Its election timer fires, and it asks for votes in term 3.",
  ]);
});

test("a reversed vote is explained by the reversal and the voter's own answer, and so is the win that it brings", async () => {
  await run.type("cut S1 S2");
  await run.type("put city Kyoto");
  await run.pass(100_000);
  await run.type("timeout S2");
  const findRefusal = () => run.cluster.messages.find(({ type, reject }) => type === MessageType.VOTE_RESPONSE && reject);
  for (let reversed = 0; reversed < 2; reversed++) {
    while (!findRefusal()) await run.step(StepUnit.EVENT);
    await run.core.send({ case: "act", value: { action: reverseVote(findRefusal()!.id) } });
  }
  const { from, ...reversal } = run.cluster.messages.findLast(({ reversalOf }) => reversalOf)!;
  for (const id of [reversal.id, reversal.reversalOf!]) {
    expect(sentencesOf(ask({ kind: "message", id })).slice(-2)).toEqual([
      expect.stringContaining(`S${from} refuses its vote to S2, whose log is behind`),
      expect.stringContaining(`S${from} → S2 is reversed on its way, and now says: vote granted`),
    ]);
  }
  await run.pass(100_000);
  const answer = ask({ kind: "store", id: 2 });
  expect(answer.question).toBe("Why did S2 become leader?");
  expect(sentencesOf(answer).filter((sentence) => sentence.includes("is reversed"))).toHaveLength(2);
});

test("a store is not asked why it has refused a vote that the user has reversed, or reversed and copied", async () => {
  await run.type("timeout S2");
  const findGrant = () => run.cluster.messages.find(({ type }) => type === MessageType.VOTE_RESPONSE);
  while (!findGrant()) await run.step(StepUnit.EVENT);
  await run.core.send({ case: "act", value: { action: reverseVote(findGrant()!.id) } });
  const { id, from } = run.cluster.messages.findLast(({ reversalOf }) => reversalOf)!;
  await run.core.send({ case: "act", value: { action: duplicateMessage(id) } });
  const copy = { kind: "message", id: run.cluster.messages.at(-1)!.id } as const;
  expect(sentencesOf(ask(copy)).slice(-2)).toEqual([expect.stringContaining("is reversed"), expect.stringContaining("A copy of")]);
  for (const about of [{ kind: "message", id } as const, copy, { kind: "store", id: from } as const]) {
    const answer = ask(about);
    expect([answer.question, ...sentencesOf(answer)].join()).not.toMatch(/refuses? (to|its) vote/);
  }
});
