/** The message diagram, on runs of the real core. */
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { reverseVote } from "../../src/model/actions/builders";
import { extendEventLog, startEventLog, type EventLog } from "../../src/model/eventLog/eventLog";
import { summarize } from "../../src/model/eventLog/runSummary";
import { eventsOfEventLog } from "../../src/model/words/moments/moments";
import { noCluster } from "../../src/model/state/state";
import { EventSchema } from "../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { ExchangeReader, type RunEvents } from "../../src/view/playground/timeline/exchange/exchange";
import { buildExchangeScene, unwrap, type ExchangeScene } from "../../src/view/playground/timeline/exchange/exchangeScene";
import { describeArrow, explainAbsence, noteOn, titleOf } from "../../src/view/playground/timeline/exchange/exchangeWords";
import { findCommand, findElection, laterOf } from "../../src/view/playground/timeline/exchange/subject";
import { nearestLine } from "../../src/view/playground/timeline/messages/hitTest";
import { TypedRun } from "../testing/typedRun";
import { simulate } from "./simulatedRun";

const widthOf = (text: string): number => 7.5 * text.length;
const elected = ["until all stores follow one leader", "0.3 s"];

function eventsOf(eventLog: EventLog): RunEvents {
  const { startSeq, eventsBetween } = eventsOfEventLog(eventLog);
  return { startSeq, summary: summarize(eventLog), eventsBetween: (after, through) => [...eventsBetween(after, through)] };
}

function draw(eventLog: EventLog, width = 940): ExchangeScene & { title: string; note: string } {
  const run = eventsOf(eventLog);
  const cluster = eventLog.end;
  const subject = laterOf(findElection(run.summary.messages, 1, cluster.seq), findCommand(run.summary, cluster.seq))!;
  const exchange = new ExchangeReader(subject).read(run)!;
  const scene = buildExchangeScene(exchange, cluster, run.summary.roleSpans, { width, laneHeight: 20, zoom: 1, widthOf });
  return { ...scene, title: titleOf(exchange, cluster), note: noteOn(exchange, cluster) };
}

const drawRun = async (...lines: string[]): Promise<ReturnType<typeof draw>> => draw((await simulate(...lines)).eventLog);
const legendOf = ({ legend }: ExchangeScene): string[] => legend.items.map(({ text }) => text);

/** The label of each column, with the number of arrows that begin in it. */
function rounds({ columns, lines }: ExchangeScene): string[] {
  return columns.map(({ name, detail, x0, x1 }) => `${lines.filter((line) => line.x0 >= x0 && line.x0 < x1).length} ${name}: ${detail}`);
}

describe("the message diagram", () => {
  it("shows the latest election without the heartbeats that follow it", async () => {
    const scene = await drawRun(...elected, "2 s");
    expect(scene.title).toMatch(/^Latest election: S1 wins term 1 after \d+ ms$/);
    expect(rounds(scene)).toEqual([
      "4 pre-vote request: term 1",
      "4 pre-vote: granted",
      "4 vote request: term 1",
      "4 vote: granted",
      "4 append: entry 1",
    ]);
    expect(legendOf(scene).join()).toBe("pre-vote,vote,append,pre-candidate,candidate,leader,follower,In order, not to scale");
    // Two votes make a majority of five, so the other two arrive after the win.
    const votes = scene.lines.filter(({ label }) => label.name === "vote");
    expect(votes.filter(({ x1 }) => x1 <= scene.badges[0].x0)).toHaveLength(2);
  });

  it("shows a reversed vote besides the one that it replaces", async () => {
    const run = await TypedRun.start();
    await run.reset();
    const findVote = () => run.cluster.messages.find(({ type }) => type === MessageType.VOTE_RESPONSE);
    while (!findVote()) await run.step(StepUnit.MESSAGE);
    await run.core.send({ case: "act", value: { action: reverseVote(findVote()!.id) } });
    await run.pass(300_000);
    const scene = draw(run.core.state.eventLog);
    const votes = scene.lines.filter(({ label }) => label.name === "vote");
    const answers = votes.map(({ arrow, label }) => describeArrow(arrow, label).replace(/^.* vote, /, ""));
    expect(answers.sort()).toEqual([...Array(3).fill("granted"), "granted (replaced)", "refused (reversed)"]);
    expect(legendOf(scene).filter((text) => /lost|replaced/.test(text))).toEqual(["replaced"]);
  });

  it("shows only the user's command among those of other clients", async () => {
    const scene = await drawRun("stores 3", ...elected, "clients registers 4", "0.2 s", "put city Kyoto", "0.3 s");
    expect(scene.title).toMatch(/^Latest command: put city Kyoto, ended after \d+ ms$/);
    const count = (name: string): number => scene.lines.filter(({ label }) => label.name === name).length;
    expect(["command", "append", "response", "outcome"].map(count)).toEqual([1, 4, 2, 1]);
    expect(scene.badges).toHaveLength(1);
  });

  it("shows the heartbeats that confirm a read", async () => {
    const scene = await drawRun(...elected, "put city Kyoto", "0.3 s", "get city", "0.5 s");
    expect(rounds(scene)).toEqual(["1 command: get city", "4 heartbeat: confirms a read", "4 response: term 1", "1 outcome: Kyoto"]);
  });

  it("shows the lost appends of a leader that is cut off, and no commit", async () => {
    const scene = await drawRun(...elected, "partition S1 S2", "@S1 put city Oslo", "0.3 s");
    expect(scene.title).toBe("Latest command: put city Oslo");
    expect(scene.lines.flatMap(({ end, arrow }) => (end === "lost" ? arrow.to : []))).toEqual([3, 4, 5]);
    expect(legendOf(scene)).toContain("lost");
    expect(scene.badges).toEqual([]);
  });

  it("goes on from a command to a later election", async () => {
    const scene = await drawRun(...elected, "put city Kyoto", "0.3 s", "crash S1", "until another store leads", "0.3 s");
    expect(scene.title).toMatch(/^Latest election: S\d wins term 2/);
    expect(legendOf(scene)).toEqual(expect.arrayContaining(["lost", "down"]));
  });

  it("shows only the last attempt of a store that asks again and again", async () => {
    const scene = await drawRun(...elected, "partition S5", "7 s");
    expect(scene.title).toBe("Latest election: no winner so far");
    expect(rounds(scene)).toEqual(["4 pre-vote request: term 2"]);
  });

  it("follows a command to its own region", async () => {
    const scene = await drawRun(...elected, "split m", "3 s", "put river Nile", "0.3 s");
    expect(scene.title).toMatch(/^Latest command: put river Nile, .*\(region 2\)$/);
    expect(scene.lines.length).toBe(14);
  });

  it.each([3, 5, 9])("gives each label room of its own, and keeps each lane in order, with %i stores and a split vote", async (stores) => {
    const { eventLog } = await simulate(`stores ${stores}`, "pre-vote off", "timeout S2", "timeout S3", "0.3 s");
    for (const width of [360, 940]) {
      const scene = draw(eventLog, width);
      scene.columns.forEach(({ x0, x1, name, detail }, at) => {
        expect(x1 - x0).toBeGreaterThan(Math.max(widthOf(name), widthOf(detail)));
        expect(x0).toBeGreaterThanOrEqual((scene.columns[at - 1]?.x1 ?? 0) - 0.01);
        expect(Math.floor((x0 + 0.01) / scene.rowWidth)).toBe(Math.floor((x1 - 0.01) / scene.rowWidth));
      });
      for (const { x0, x1, label } of scene.lines) {
        expect(x1).toBeGreaterThan(x0);
        expect(scene.columns.findLast((column) => column.x0 <= x0)).toMatchObject(label);
      }
      for (const { storeId } of scene.lanes) {
        const sends = scene.lines.filter(({ arrow }) => arrow.from === storeId).map(({ arrow, x0 }) => [arrow.sentSeq, x0]);
        const arrivals = scene.lines.filter(({ arrow }) => arrow.to === storeId).map(({ arrow, x1 }) => [arrow.endSeq, x1]);
        const positions = [...sends, ...arrivals].sort(([a], [b]) => a - b).map(([, x]) => x);
        expect(positions).toEqual(positions.toSorted((a, b) => a - b));
      }
    }
  });

  it("finds the arrow under the pointer in the second row of a phone", async () => {
    const scene = draw((await simulate(...elected)).eventLog, 360);
    const line = scene.lines.at(-1)!;
    const row = scene.rows - 1;
    expect(row).toBeGreaterThan(0);
    const at = unwrap(scene, scene.left + line.x1 - row * scene.rowWidth, line.y1 + row * scene.rowHeight);
    expect(nearestLine(scene.lines, at.x, at.y, 5)).toBe(line);
  });

  it("does not call a message lost or delivered if a busy store has left its end out", async () => {
    const { eventLog } = await simulate("stores 3", ...elected, "put city Kyoto", "5 ms");
    const events = eventLog.events.map(({ event }) => event);
    const report = { case: "storeStateReported", value: { eventsLeftOut: 500n } } as const;
    const gap = create(EventSchema, { seq: BigInt(events.length + 1), timeMicros: events.at(-1)!.timeMicros, storeId: 2n, body: report });
    const scene = draw(extendEventLog(startEventLog(noCluster), [...events, gap]));
    expect(scene.lines.map(({ end }) => end)).toEqual(["arrived", "flying", "flying"]);
    expect(legendOf(scene)).toContain("arrival not reported");
    expect(scene.note).toMatch(/arrows may be missing\. Reduce the load/);
  });

  it("says what to do if the election was before the page's first event", async () => {
    const { cluster } = await simulate(...elected);
    expect(findElection(summarize(startEventLog(cluster)).messages, 1, cluster.seq)).toBeNull();
    expect(explainAbsence(cluster, 1, false)).toMatch(/^S1 leads term 1, but this page does not have .* write a value/);
  });
});
