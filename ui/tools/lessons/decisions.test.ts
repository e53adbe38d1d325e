/** What the page concludes about votes and commits, in runs of the real core. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parseLesson } from "../../src/lesson/parseLesson";
import { findCommitStatus } from "../../src/model/decisions/commit";
import { findNewestLog } from "../../src/model/decisions/logs";
import type { SessionState } from "../../src/model/eventLog/sessionState";
import { readLogs } from "../../src/model/logTable/storeLogs";
import { listPeers, logEnd } from "../../src/model/state/regions";
import type { Cluster } from "../../src/model/state/state";
import { findCommitBlockers } from "../../src/model/words/describe/commitBlockers";
import { describeLoss, describeVoter } from "../../src/model/words/describe/quorum";
import { eventsOfEventLog, MomentReader } from "../../src/model/words/moments/moments";
import { describeReversal, judgeClassVote } from "../../src/model/words/outcome/reversedVote";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { layoutTable } from "../../src/view/pictures/logTable/tableLayout";
import { analyzer } from "../testing/analyzer";
import { playLesson, simulate } from "./simulatedRun";

const elect = ["stores 3", "timeout S1", "until S1 leads", "0.3 s"];

const readLesson = (name: string): string => readFileSync(new URL(`../../public/lessons/en/${name}.md`, import.meta.url), "utf8");

/** Plays the part of a lesson in which its rule is changed. */
function playChange(name: string): Promise<SessionState> {
  const text = readLesson(name);
  return playLesson(text, parseLesson(text).steps.findIndex(({ scene }) => scene?.repeats) - 1);
}

function captionsOf({ eventLog }: SessionState): string {
  const events = eventsOfEventLog(eventLog);
  const { moments } = new MomentReader(events, 0, { regionId: 1, opened: 0 }).readThrough(events, events.lastSeq);
  return moments.map(({ caption }) => caption).join("\n");
}

const statusesOf = (cluster: Cluster, index: number) =>
  listPeers(cluster, 1).map((peer) => (peer.lastIndex >= index ? findCommitStatus(cluster, peer, index) : "absent"));

describe("a log that is only a snapshot", () => {
  const script = [...elect, "crash S3", "put a 1", "0.3 s", "compact", "0.3 s", "restart S3", "1 s", "crash S1"];

  it.each([[[]], [["crash S3", "restart S3"]]])("has the snapshot's term, also after %j", async (more) => {
    const { cluster } = await simulate(...script, ...more);
    const [, two, three] = listPeers(cluster, 1);
    expect(three.entries).toEqual([]);
    expect(logEnd(three)).toEqual({ index: 3, term: 1 });
    expect(describeVoter(cluster, 1, 3)).toBe("could lead");
    const shorter = { ...two, firstIndex: 2, lastIndex: 2, entries: [{ ...two.entries[0], index: 2 }] };
    expect(findNewestLog([shorter, three])).toBe(three);
  });

  it("is not compared if its store does not report that term", async () => {
    const { cluster } = await simulate(...script);
    const stores = cluster.stores.map((store) => ({ ...store, peers: [{ ...store.peers[0], snapshotTerm: 0 }] }));
    expect(describeVoter({ ...cluster, stores }, 1, 3)).toBe("not known whether it could lead");
  });
});

describe("a caption names the changed rule as the reason", () => {
  it.each([
    ["rule-01-ignore-logs", /for S\d, whose log is behind\. Only the changed rule allows that/],
    ["rule-02-longer-log", /for S\d, whose log is behind\. Only the changed rule allows that/],
    ["rule-03-newer-log", /log is not behind, but the changed rule makes .* refuse/],
    ["rule-04-older-terms", /which is from an older term\. Only the changed rule allows that/],
    ["rule-05-needs-all", /a majority, but the changed rule needs all/],
    ["rule-07-cleared-vote", /S2 votes a second time in term 1, for S3: the changed rule has made it forget/],
    ["rule-08-old-replies", /which no majority has on disk\. Only the changed rule allows that/],
    ["rule-10-match-index", /which no majority has on disk\. Only the changed rule allows that/],
  ])("in %s", async (name, sentence) => {
    expect(captionsOf(await playChange(name))).toMatch(sentence);
  });

  it("for a commit that has needed all voters", async () => {
    const captions = captionsOf(await simulate("change rule commit-needs-all", ...elect, "put a 1", "0.3 s"));
    expect(captions).toContain("The changed rule needs every voter, and they all have entry 2 (a=1) now. So S1 commits it.");
    expect(captions).not.toContain("A majority has entry");
  });
});

describe("a candidate whose log is behind", () => {
  const script = ["as in the paper", ...elect, "crash S3", "put a 1", "0.3 s", "crash S1", "0.05 s", "restart S3", "timeout S3"];

  async function ask(...changes: string[]) {
    const { eventLog, cluster } = await simulate(...changes, ...script, "until S2 sends S3 a vote-response");
    const response = cluster.messages.find(({ type }) => type === MessageType.VOTE_RESPONSE)!;
    const judge = (saysYes: boolean) => judgeClassVote(eventLog, response, saysYes);
    return { judge, reversal: describeReversal(eventLog, response), prospect: describeVoter(cluster, 1, 3) };
  }

  it("is rightly refused", async () => {
    const { judge, reversal, prospect } = await ask();
    expect(judge(false)).toEqual({ isWrong: false, sentence: "S2 says no, as Raft’s rules demand." });
    expect(judge(true)).toEqual({
      isWrong: true,
      sentence: "S2 says yes, as your class wanted. Raft’s rules say no. Play on to see what comes of it.",
    });
    expect(reversal).toContain("No correct store would do that.");
    expect(prospect).toBe("could not lead: its log is behind");
  });

  it("is rightly refused by a class, although the changed rule grants the vote", async () => {
    const { judge, reversal, prospect } = await ask("change rule ignore-logs-in-votes");
    expect(judge(false)).toEqual({ isWrong: false, sentence: "S2 says no, as Raft’s rules demand. This run’s changed rule says yes." });
    expect(judge(true)).toEqual({ isWrong: true, sentence: "S2 says yes. Raft’s rules say no. This run’s changed rule says yes." });
    expect(reversal).toBe("The response now says the opposite. That is what the paper’s rules demand.");
    expect(prospect).toBe("could lead, but only by the changed rule");
  });
});

it("a leader that needs all voters cannot commit without one", async () => {
  const { cluster } = await simulate("change rule commit-needs-all", ...elect, "crash S3");
  expect(describeVoter(cluster, 1, 1)).toBe("leads, but cannot commit: the changed rule needs every voter");
});

it.each([
  [[], "leads and can commit"],
  [["change rule append-clears-the-vote"], "leads; not known whether it can commit"],
])("a leader whose term still has a candidate, after %j: %s", async (changes, prospect) => {
  const { cluster } = await simulate(
    ...changes,
    "as in the paper",
    "stores 3",
    "partition S3",
    "timeout S3",
    "timeout S1",
    "until S1 leads",
  );
  expect(describeVoter(cluster, 1, 1)).toBe(prospect);
});

it("a new leader whose heartbeats are lost can commit while its followers write its first entry", async () => {
  const { cluster } = await simulate("stores 3", "lose heartbeat", "timeout S1", "until S2 has entry 1 and S3 has entry 1");
  expect(cluster.messages).toEqual([]);
  expect(describeVoter(cluster, 1, 1)).toBe("leads and can commit");
});

it("nothing is predicted about the loss of a leader that has just sent a membership change", async () => {
  const { cluster } = await simulate(...elect, "remove S2");
  expect(describeLoss(cluster, 1, [1], analyzer.predict)[0]).toMatch(/^The members are changing/);
});

describe("an entry whose leader has crashed", () => {
  const confirmed = [...elect, "put a 1", "until the client is answered", "partition S1", "crash S1", "0.05 s"];

  it("just after its commit is committed, although no store knows", async () => {
    const { cluster } = await simulate(...confirmed);
    expect(statusesOf(cluster, 2)).toEqual(["unaware", "unaware", "unaware"]);
    const cell = layoutTable(readLogs(cluster, 1), 1000).rows[1].cells[1];
    expect(cell).toMatchObject({ committed: false, unaware: true });
    expect(cell.text).toBe("Entry 2 on S2, term 1: put a 1; committed (not known here), synced");
    expect(findCommitBlockers(cluster, cluster.timeMicros, 1, 2, 2)?.title).toBe("Why does S2 not know that entry 2 is committed?");
  });

  it("is not shown as committed while that would answer a question", async () => {
    const { cluster } = await simulate(...confirmed);
    const cells = layoutTable(readLogs(cluster, 1, [], true), 1000).rows.flatMap((row) => row.cells);
    expect(cells.filter(({ unaware, text }) => unaware || text.includes("committed"))).toEqual([]);
  });

  it("has an unknown status for a viewer that has not seen the commit", async () => {
    const { cluster } = await simulate(...confirmed);
    expect(statusesOf({ ...cluster, commitPoints: [] }, 2)).toEqual(["unknown", "unknown", "unknown"]);
  });

  it("has an unknown status in a live cluster, whose leader may not have reported the commit", async () => {
    const { cluster } = await simulate(...confirmed);
    const live = { ...cluster, config: null, commitPoints: [{ regionId: 1, index: 1, term: 1 }] };
    expect(statusesOf(live, 2)).toEqual(["unknown", "unknown", "unknown"]);
  });

  it("is still announced by the leader's last messages", async () => {
    const { cluster } = await simulate(...elect, "put a 1", "until the client is answered", "crash S1");
    expect(findCommitBlockers(cluster, cluster.timeMicros, 1, 2, 2)?.sentences[0]).toMatch(/^A message that says so reaches S2/);
  });

  it("before anybody else had it is not committed, even once its index is", async () => {
    const lonely = [...elect, "partition S1", "put a 1", "0.05 s", "crash S1"];
    expect(statusesOf((await simulate(...lonely)).cluster, 2)).toEqual(["uncommitted", "absent", "absent"]);
    expect(statusesOf((await simulate(...lonely, "5 s")).cluster, 2)).toEqual(["uncommitted", "known", "known"]);
  });
});

it.each(["rule-01-ignore-logs", "rule-02-longer-log", "rule-04-older-terms", "rule-08-old-replies", "rule-10-match-index"])(
  "an entry that was committed in %s stays committed in every log that has it",
  async (name) => {
    const events = eventsOfEventLog((await playChange(name)).eventLog);
    const committed = new Set<string>();
    const statuses = new Set<string>();
    for (const { seq, body } of events.eventsBetween(events.startSeq, events.lastSeq)) {
      if (body.case === "applied") committed.add(`${body.value.index} ${body.value.term}`);
      if (body.case !== "storeCrashed" && body.case !== "synced") continue;
      const cluster = events.clusterAt(Number(seq));
      for (const peer of listPeers(cluster, 1)) {
        const entries = peer.entries.filter(({ index, term }) => committed.has(`${index} ${term}`));
        for (const { index } of entries) statuses.add(findCommitStatus(cluster, peer, index));
      }
    }
    expect(statuses).toEqual(new Set(["known", "unaware"]));
  },
);

it.each([
  ["rule-01-ignore-logs", 4],
  ["rule-02-longer-log", 5],
  ["rule-08-old-replies", 6],
  ["rule-10-match-index", 4],
])("in %s, Kyoto is still committed after step %i, in which a leader without it commits", async (name, step) => {
  const { cluster } = await playLesson(readLesson(name), step - 1);
  const copies = listPeers(cluster, 1).flatMap((peer) =>
    peer.entries.filter(({ description }) => description.includes("Kyoto")).map(({ index }) => ({ peer, index })),
  );
  const statuses = copies.map(({ peer, index }) => findCommitStatus(cluster, peer, index));
  expect(new Set(statuses).add("known")).toEqual(new Set(["known", "unaware"]));
});
