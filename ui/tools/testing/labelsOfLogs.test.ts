/** What the stage and Step say about real stores, whose events take time and are only partly known. */
import { beforeAll, expect, test } from "vitest";
import { extendEventLog, startEventLog, stateAt } from "../../src/model/eventLog/eventLog";
import { readRecent } from "../../src/model/eventLog/recent";
import { labelVotes } from "../../src/model/words/labels/countLabels";
import { labelText } from "../../src/model/words/labels/label";
import { eventsOfEventLog, MomentReader } from "../../src/model/words/moments/moments";
import { EventBuffer } from "../../src/source/events/eventBuffer";
import { describeLastStep } from "../../src/view/pictures/stage/stageLabels";
import { explain, folders } from "./explainedLogs";

const steps: string[] = [];
const counts: string[] = [];
const captions: string[] = [];

beforeAll(async () => {
  for (const folder of folders) {
    const buffer = new EventBuffer(Infinity, Infinity);
    buffer.addSegments((await explain(folder)).recording.segments);
    const eventLog = extendEventLog(
      startEventLog(buffer.clusterAt(buffer.startSeq)),
      buffer.eventsBetween(buffer.startSeq, buffer.lastSeq),
    );
    for (const { seq } of eventLog.events) {
      const cluster = stateAt(eventLog, seq)!;
      const recent = readRecent(eventLog, cluster, 1);
      steps.push(describeLastStep({ ...recent, steps: recent.steps.slice(0, 1) }));
      counts.push(...cluster.stores.flatMap(({ peers }) => peers.map((peer) => labelText(labelVotes(peer)[0]))));
    }
    const events = eventsOfEventLog(eventLog);
    const { moments } = new MomentReader(events, events.startSeq, { regionId: 1, opened: 0 }).readThrough(events, events.lastSeq);
    captions.push(...moments.map(({ caption }) => caption));
  }
});

test.each([
  ["wins term", "yes, my vote"],
  ["votes for", "vote for me?"],
  ["gives up", /no vote from me|would not vote|vote for me\?/],
  ["follows", /append|heartbeat|snapshot/],
])("“%s” has the arrow of “%s”, and of no other message", (effect, message) => {
  const withArrow = steps.filter((step) => step.includes(effect) && /S\d to S\d/.test(step));
  expect(withArrow).not.toEqual([]);
  for (const step of withArrow) expect(step).toMatch(message);
});

test("granted pre-votes are counted, and never told as ignored", () => {
  expect(counts).toContain("2 of 5 pre-votes, needs 3");
  expect(captions.join()).toContain("would vote for");
  expect(captions.join()).not.toContain("recently heard from a leader");
});
