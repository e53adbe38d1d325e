/** The moments of real runs: how many there are, what they say, and how they are listed. */
import { expect, it } from "vitest";
import { filterEventsBefore } from "../../src/model/eventLog/eventFilter";
import { stateAt, type EventLog } from "../../src/model/eventLog/eventLog";
import { ListRows, MomentList } from "../../src/model/words/moments/momentList";
import { eventsOfEventLog, MomentReader, type Moment } from "../../src/model/words/moments/moments";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { simulate, simulateSeed } from "./simulatedRun";

const elected = ["until a store leads", "0.3 s"];

function momentsOf(eventLog: EventLog, seq = eventLog.end.seq): Moment[] {
  const events = eventsOfEventLog(eventLog);
  return new MomentReader(events, 0, { regionId: 1, opened: 0 }).readThrough(events, seq).moments;
}

const captionsOf = (moments: readonly Moment[]): string[] => moments.map(({ caption }) => caption);

/** Of the moments after the first election. */
async function captionsAfter(...lines: string[]): Promise<string[]> {
  const { cluster } = await simulate(...elected);
  const { eventLog } = await simulate(...elected, ...lines);
  return captionsOf(momentsOf(eventLog).filter(({ firstSeq }) => firstSeq > cluster.seq));
}

it.each([
  [3, 5],
  [5, 6],
])("with %i stores, an election has seven moments and a put has %i", async (stores, putMoments) => {
  for (const seed of [1, 2, 3, 4, 5, 6, 7, 68]) {
    const { eventLog } = await simulateSeed(seed, `stores ${stores}`, ...elected, "put a 1", "1 s");
    const captions = captionsOf(momentsOf(eventLog));
    const putAt = captions.findIndex((caption) => caption.includes("adds entry 2 (a=1)"));
    const story = `seed ${seed}:\n${captions.join("\n")}`;
    const hasRivals = /time out|times out.*times out/s.test(story);
    if (!hasRivals) expect.soft(putAt, story).toBe(7);
    expect.soft(captions.length - putAt, story).toBe(putMoments);
  }
});

it("ends a shortened command or answer with an ellipsis", async () => {
  const captions = await captionsAfter(`put a ${"x".repeat(200)}`, "1 s", "scan", "1 s");
  expect(captions.join()).toMatch(/“put a "x+…”/);
  expect(captions.at(-1)).toMatch(/: a = "x+…/);
});

it("does not call an election failed that a wrong quorum wins", async () => {
  const { eventLog } = await simulate("bug wrong-quorum", ...elected, "crash S1", "crash S4", "crash S5", "10 s");
  const story = captionsOf(momentsOf(eventLog)).join(" ");
  expect(story).toContain("leads term 2");
  expect(story).not.toContain("Nobody leads");
});

it("ends a moment when its messages are in flight", async () => {
  const { eventLog } = await simulate(...elected, "put a 1", "1 s");
  const typesAt = (words: string): MessageType[] => {
    const { seq } = momentsOf(eventLog).find(({ caption }) => caption.includes(words))!;
    return stateAt(eventLog, seq)!.messages.map(({ type }) => type);
  };
  expect(typesAt("times out")).toEqual(Array(4).fill(MessageType.PRE_VOTE));
  expect(typesAt("have not voted")).toEqual(Array(4).fill(MessageType.VOTE_RESPONSE));
  expect(typesAt("copy entry 2").filter((type) => type === MessageType.APPEND_RESPONSE)).toHaveLength(4);
});

it("tells the round of a read", async () => {
  expect(await captionsAfter("get a", "1 s")).toEqual([
    "Before S1 answers the read, it asks the others whether it still leads.",
    "S2, S3, S4 and S5 reply that they still follow S1.",
    expect.stringMatching(/^S1 answers “get a”/),
  ]);
});

it("reports the messages that a partition loses, but not their repeats", async () => {
  const lines = ["partition S4 S5", "put city Lima", "6 s"];
  const captions = await captionsAfter(...lines);
  expect(captions.join()).toContain("Entry 2 is lost on its way to S4 and S5.");
  expect(captions.join()).toContain("confirms entry 2. S1 needs one more confirmation to commit it.");
  expect(await captionsAfter(...lines, "15 s")).toEqual(captions);
});

it("says in plain words that a load starts, changes and stops", async () => {
  const captions = await captionsAfter("clients registers 4", "0.1 s", "clients registers 1", "0.1 s", "clients off");
  expect(captions).toEqual([
    "A load starts, with 4 clients in the registers workload.",
    "The load changes, and now has 1 client in the registers workload.",
    "The load stops.",
  ]);
});

it.each([
  ["calm", "get a"],
  ["busy", "clients registers 2"],
])("lists the moments of a %s run at any pace and backwards, and loses no event that matters", async (_, line) => {
  const faults = ["partition S1 S2", "put a 1", "5 s", "put a 2", "0.5 s", "heal", "1 s", "crash S2", "crash S4", "1 s"];
  const { eventLog, cluster } = await simulate(...elected, line, "0.5 s", ...faults);
  const describe = (moments: readonly Moment[]): string[] => moments.map(({ seq, caption }) => `${seq} ${caption}`);
  const all = momentsOf(eventLog);
  for (const stride of [1, 97, cluster.seq]) {
    const list = new MomentList();
    for (let seq = 1; seq < cluster.seq; seq += stride) list.through(eventLog, 1, seq);
    expect(describe(list.through(eventLog, 1, cluster.seq))).toEqual(describe(all));
    for (const { firstSeq } of all.slice(0, 7).reverse()) {
      expect(captionsOf(list.through(eventLog, 1, firstSeq))).toEqual(captionsOf(momentsOf(eventLog, firstSeq)));
    }
  }

  const filter = { groups: null, regionId: 0 };
  const list = new ListRows(eventLog, filter, cluster.seq, new MomentList().through(eventLog, 1, cluster.seq));
  const rows = list.newest(Infinity);
  expect(new Set(rows.map(({ event }) => event.seq)).size).toBe(list.total);
  const told = new Set(rows.flatMap(({ event, moment }) => moment?.events ?? event));
  expect(filterEventsBefore(eventLog, filter, cluster.seq, Infinity).filter((event) => !told.has(event))).toEqual([]);
});

it("says what Figure 2 does instead of an empty entry and at a restart, but only as in the paper", async () => {
  const script = ["stores 3", "timeout S1", "0.3 s", "crash S2", "0.1 s", "restart S2", "0.1 s"];
  const notesOf = async (...lines: string[]): Promise<string[]> =>
    captionsOf(momentsOf((await simulate(...lines)).eventLog)).filter((caption) => caption.includes("Figure 2"));
  expect(await notesOf("as in the paper", ...script)).toEqual([
    expect.stringMatching(/with an empty entry\. Figure 2 has none: there, the next command commits older entries\.$/),
    expect.stringMatching(/^S2 restarts .* commitIndex and lastApplied would restart at 0/),
  ]);
  expect(await notesOf(...script)).toEqual([]);
});

it("tells how a restarted leader catches up, although it lacks only an empty entry", async () => {
  const story = (await captionsAfter("put city Oslo", "0.5 s", "crash S1", "4 s", "restart S1", "1 s")).join(" ");
  expect(story).toMatch(/leads term 2, and follows it\. S1 copies entry 3 .* up to 3 are committed, and applies them\.$/);
});

it("says why a crashed store no longer has its newest value", async () => {
  const captions = await captionsAfter("put city Oslo", "0.5 s", "crash S2", "0.1 s");
  expect(captions.at(-1)).toMatch(/^S2 crashes\. A value that was applied but not yet synced is now only in the log/);
  expect(await captionsAfter("crash S2", "0.1 s")).toEqual(["S2 crashes."]);
});

it("tells that the client sends a lost write again", async () => {
  const story = (await captionsAfter("partition S1 S2", "put city Oslo", "0.5 s", "put city Rome", "4 s", "heal", "5 s")).join(" ");
  for (const city of ["Oslo", "Rome"]) expect(story).toContain(`no result from S1, so it sends “put city ${city}” again, to S3.`);
  expect(story).toMatch(/lose entry 2 \(Oslo\).* The same command was sent again, and the leader has it as entry 3\.$/);
});

it("tells a retry at the same leader, but not two equal commands", async () => {
  const paused = ["as in the paper", ...elected, "crash S2", "crash S3", "crash S4", "put a 1", "put a 1"];
  const storyAfter = async (wait: string): Promise<string> => captionsOf(momentsOf((await simulate(...paused, wait)).eventLog)).join(" ");
  expect(await storyAfter("1 s")).not.toContain("again");
  expect(await storyAfter("7 s")).toMatch(/no result from (S\d), so it sends “put a 1” again, to \1\. \1 leads, so it adds entry 4/);
});

it("does not call it a retry when a scan goes on in the next region", async () => {
  const captions = await captionsAfter("split m", "2 s", "transfer S2", "1 s", "put a 1", "put z 1", "1 s", "scan", "1 s");
  expect(captions.join(" ")).toContain("“scan");
  expect(captions.join(" ")).not.toContain("again");
});
