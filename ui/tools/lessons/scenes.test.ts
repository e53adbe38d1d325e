import { readFileSync } from "node:fs";
import { beforeAll, expect, it } from "vitest";
import { parseCatalog } from "../../src/lesson/catalog";
import { parseLesson } from "../../src/lesson/parseLesson";
import { playScene } from "../../src/lesson/sceneLesson";
import { describeFailedElection } from "../../src/model/words/describe/failedElection";
import { shownVote } from "../../src/model/decisions/election";
import { filterEventsBefore } from "../../src/model/eventLog/eventFilter";
import { eventsOfEventLog, momentBefore, MomentReader } from "../../src/model/words/moments/moments";
import { repeatedRun } from "../../src/model/runs/repeatedRun";
import { listPeers } from "../../src/model/state/regions";
import { Bug } from "../../src/pb/sessionpb/v1/fault_pb";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { WasmCluster } from "./wasmCluster";

const read = (name: string) => readFileSync(`public/lessons/en/${name}.md`, "utf8");
const { scenes } = parseCatalog(read("README"));

let cluster: WasmCluster;
beforeAll(async () => void (cluster = await WasmCluster.start(new URL("../../build/", import.meta.url))));

/** Opens a scene, and lets it run by itself. */
async function watch(title: string, seconds: number) {
  const scene = scenes.find((each) => each.title === title)!;
  const { run, keySeq, opened } = await playScene(parseLesson(read(scene.name)), scene, cluster);
  await cluster.send({ case: "reset", value: { run, restorePosition: true } });
  const { seq } = cluster.state.cluster;
  await cluster.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: run.nowMicros + BigInt(seconds * 1e6) } });
  const [events, viewpoint] = [eventsOfEventLog(cluster.state.eventLog), { regionId: 1, opened }];
  const moments = new MomentReader(events, seq, viewpoint).readThrough(events, events.lastSeq).moments.filter((moment) => moment.seq > seq);
  return { note: scene.note, moments, keySeq, events, viewpoint };
}

it("tells the story of each scene, with a star at its key moment, and the same one backwards", async () => {
  let stories = "";
  for (const { title } of scenes) {
    const { note, moments, keySeq, events, viewpoint } = await watch(title, 4);
    stories += `${title}: ${note}\n${moments.map(({ seq, caption }) => `${seq === keySeq ? "*" : "-"} ${caption}\n`).join("")}\n`;
    expect
      .soft(
        moments.map(({ seq }) => seq),
        title,
      )
      .toContain(keySeq);
    for (const [at, { seq }] of moments.slice(1).entries()) expect(momentBefore(events, seq, viewpoint)?.caption).toBe(moments[at].caption);
  }
  await expect(stories).toMatchFileSnapshot("scenes.txt");
});

it("shows the votes of a split vote until it is settled, and lists it once among the events that matter", async () => {
  const { moments, keySeq, events } = await watch("Split vote", 4);
  const votesAt = (seq: number, state = events.clusterAt(seq)) => listPeers(state, 1).map((peer) => shownVote(state, peer));
  expect(votesAt(keySeq)).toEqual([0, 0, 0, 3, 2]);
  expect(votesAt(moments.at(-1)!.seq)).toEqual([0, 0, 0, 0, 0]);
  const listed = filterEventsBefore(cluster.state.eventLog, { groups: null, regionId: 0 }, events.lastSeq, 100);
  expect(listed.flatMap(({ context }) => context.failedElection ?? []).map(describeFailedElection)).toEqual([
    "S2 and S3 have two votes each, and need three. Nobody leads term 2.",
  ]);
});

it("loses a committed entry in Figure 8 only if leaders commit older terms", async () => {
  const scene = scenes.find(({ title }) => title === "Figure 8")!;
  const { run } = await playScene(parseLesson(read(scene.name)), scene, cluster);
  const brokenChecks = async (bugs: Bug[]): Promise<string[]> => {
    const repeated = repeatedRun(run, (config) => (config.bugs = bugs));
    await cluster.send({ case: "reset", value: { run: repeated, restorePosition: true } });
    await cluster.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: run.nowMicros + 1_000_000n } });
    return cluster.state.cluster.violations.map(({ check }) => check);
  };
  expect(await brokenChecks([])).toEqual([]);
  expect(await brokenChecks([Bug.COMMIT_OLDER_TERMS])).toContain("leader completeness");
});
