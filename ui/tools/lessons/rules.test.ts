/** The panel of rules and the paper's names, in real runs. ui/tools/claims checks the marks in random ones. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { findIgnoredLeader } from "../../src/model/words/describe/oldLeader";
import { messageFields, storeFields } from "../../src/model/words/describe/paperFields";
import type { SessionState } from "../../src/model/eventLog/sessionState";
import { eventsOfEventLog, type Events } from "../../src/model/words/moments/moments";
import { findPeerOn } from "../../src/model/state/regions";
import { formatRoute, parseRoute } from "../../src/model/navigation/route";
import { findRule, rulesOfFindings } from "../../src/model/words/rules/figure2";
import { RuleReader } from "../../src/model/words/rules/ruleReader";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { simulate } from "./simulatedRun";

function readAll(events: Events, isSimulated = true): RuleReader {
  return new RuleReader(events, 0, { regionId: 1, isSimulated }).readThrough(events, events.lastSeq);
}

function marksOf({ eventLog }: SessionState, isSimulated = true): string[] {
  return readAll(eventsOfEventLog(eventLog), isSimulated).turns.flatMap(({ storeId, applications }) =>
    applications.map(({ rule, sentence }) => `S${storeId} ${rule}: ${sentence}`),
  );
}

const elected = ["stores 3", "timeout S1", "0.3 s"];
const oldLeader = [...elected, "cut S1 S3", "timeout S3", "1 s"];

it("marks each rule of a repair with its values", async () => {
  const diverge = ["partition S1", "@S1 put a 1", "timeout S2", "0.3 s", "timeout S3", "0.3 s"];
  const marks = marksOf(await simulate("as in the paper", ...elected, ...diverge, "repair", "1 s"));
  expect(marks).toEqual(
    expect.arrayContaining([
      "S2 campaign: Asks S1 and S3, with lastLogIndex 1 and lastLogTerm 1.",
      "S3 up-to-date: Granted: both last terms are 1, lastLogIndex is 1, and the log here ends at 1.",
      "S2 commit: Entry 2 is of currentTerm 2, and matchIndex has reached it for S2 and S3: commitIndex goes from 1 to 2.",
      "S1 previous-entry: Refused: prevLogIndex 2 has term 1 here, and prevLogTerm is 2.",
      "S3 back-off: S1 refuses prevLogIndex 2, so its nextIndex goes from 3 to 2.",
      "S1 conflict: Entry 2 has term 1 here, and the leader’s has term 2: the log is deleted from there on.",
    ]),
  );
});

it("does not take the nextIndex after a snapshot for the result of a refusal", async () => {
  const compacted = ["crash S3", "put a 1", "put a 2", "0.3 s", "compact", "0.3 s"];
  const uncommitted = ["cut S2 > S1", "@S1 put a 3", "0.1 s", "crash S1"];
  const takeOver = ["restart S3", "timeout S2", "until S3 takes a snapshot"];
  const state = await simulate("as in the paper", ...elected, ...compacted, ...uncommitted, ...takeOver);
  const marks = marksOf(state);
  expect(marks).toContainEqual(expect.stringMatching(/^S3 previous-entry: Refused/));
  expect(marks.filter((mark) => mark.includes("back-off"))).toEqual([]);
});

it("cites §6 only for ignoring a later term, and not for refusing a vote in the leader's own term", async () => {
  const winWithoutS3 = ["cut S1 > S3", "cut S2 > S4", "cut S2 > S5", "clog S2 > S3", "timeout S1", "timeout S2", "0.1 s"];
  const lateRequest = ["repair S1 S3", "0.5 s", "repair", "0.1 s"];
  const marks = marksOf(await simulate("as in the paper", ...winWithoutS3, ...lateRequest));
  expect(marks).toContain("S3 known-leader: Refused: it knows that S1 leads term 1.");
  expect([findRule("loyalty")?.section, findRule("known-leader")?.section]).toEqual(["§6", undefined]);
});

it("marks what etcd's raft adds as such, and what sends no message only if the timers are exact", async () => {
  const state = await simulate(...elected, "timeout S3", "0.3 s", "partition S1", "4 s");
  const loyal = "S2 loyalty: Ignores S3’s request, because it has heard from S1 within the election timeout.";
  expect(marksOf(state)).toEqual(
    expect.arrayContaining([loyal, "S1 check-quorum: No majority has replied since the last check, so it steps down."]),
  );
  expect(marksOf(state, false)).not.toContain(loyal);
  expect(["loyalty", "check-quorum", "pre-vote"].map((id) => findRule(id)?.group.kind)).toEqual(["addition", "addition", "addition"]);
});

it("marks nothing for events that are only assumed", async () => {
  const events = eventsOfEventLog((await simulate(...elected)).eventLog);
  const assumed: Events = {
    ...events,
    eventsBetween: (...range) => events.eventsBetween(...range).map((e) => ({ ...e, description: "It may have" })),
  };
  expect(readAll(events).turns.length).toBeGreaterThan(0);
  expect(readAll(assumed).turns).toEqual([]);
});

it("finds the next use of a rule, by any store or by one", async () => {
  const reader = readAll(eventsOfEventLog((await simulate(...elected)).eventLog));
  const first = reader.findAfter(0, "one-vote", 0, true)!.seq;
  const second = reader.findAfter(first, "one-vote", 0, true)!.seq;
  expect([2, 3].map((id) => reader.findAfter(0, "one-vote", id, true)!.seq).sort((a, b) => a - b)).toEqual([first, second]);
  expect(reader.findAfter(second, "one-vote", 0, true)).toBeUndefined();
});

it("explains a leader of an old term that is ignored, which as in the paper steps down", async () => {
  const ignored = await simulate("pre-vote off", "quorum check off", ...oldLeader);
  expect(findIgnoredLeader(ignored.cluster, 1)?.sentence).toBe(
    "S1 still leads term 1: S2 is in a later term, and ignores its heartbeats without a reply.",
  );
  expect(marksOf(ignored)).toContain("S2 silence: It sends no reply, so S1 does not learn of term 2 from it.");

  const told = await simulate("as in the paper", ...oldLeader);
  expect(findPeerOn(told.cluster, 1, 1)).toMatchObject({ role: Role.FOLLOWER, term: 2 });
  expect(findIgnoredLeader(told.cluster, 1)).toBeUndefined();
  expect(marksOf(told).filter((mark) => mark.includes("silence"))).toEqual([]);
});

it("gives fields the paper's names, and invents none for a heartbeat", async () => {
  const { cluster, eventLog } = await simulate(...elected, "put a 1", "0.5 s");
  const fieldsOf = (type: MessageType): string[] => {
    const { message } = eventLog.flights.findLast((flight) => flight.type === type && flight.to === 2)!;
    return messageFields(message)!.fields.map((field) => field.join(" "));
  };
  expect(fieldsOf(MessageType.APPEND)).toEqual([
    "term Term 1",
    "leaderId From S1",
    "prevLogIndex Index 2",
    "prevLogTerm LogTerm 1",
    "entries[] Entries none",
    "leaderCommit Commit 2",
  ]);
  expect(fieldsOf(MessageType.HEARTBEAT)).toEqual(["term Term 1", "leaderId From S1", " Commit 2"]);
  const names = (storeId: number): string[] => storeFields(findPeerOn(cluster, storeId, 1)!).fields.map(([name]) => name);
  expect(names(2)).toEqual(["currentTerm", "votedFor", "log[]", "commitIndex", "lastApplied"]);
  expect(names(1)).toEqual([...names(2), "nextIndex[]", "matchIndex[]"]);
});

it("has a rule for each finding of raftplay test that is about one", () => {
  const catalog = readFileSync("../internal/ownraft/rules/catalog.go", "utf8");
  const names = [...catalog.matchAll(/Name: "([\w-]+)"/g)].map(([, name]) => name);
  expect(names.filter((name) => !rulesOfFindings[name])).toEqual(["linearizability", "progress", "snapshot-moves-forward"]);
  expect(names).toEqual(expect.arrayContaining(Object.keys(rulesOfFindings)));
});

it("leads from the end of three lessons to their rule", () => {
  const rules = ["06-missed-write", "09-logs-disagree", "12-figure-8"].map((name) => {
    const [, address] = /\((#rules\/.*?)\)/.exec(readFileSync(`public/lessons/en/${name}.md`, "utf8").split("\n---\n").at(-1)!)!;
    const route = parseRoute(address);
    expect(formatRoute(route)).toBe(address);
    return route.kind === "rules" && findRule(route.rule)?.id;
  });
  expect(rules).toEqual(["up-to-date", "previous-entry", "commit"]);
});
