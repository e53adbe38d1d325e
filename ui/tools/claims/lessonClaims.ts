/** Plays a lesson, and checks that the picture of each step has what the step's words name and what it points at. */
import { fromBinary } from "@bufbuild/protobuf";
import type { Lesson, Mistake } from "../../src/lesson/lesson";
import { LessonPlayer } from "../../src/lesson/lessonPlayer";
import type { LessonCluster } from "../../src/lesson/lessonRuns";
import { nameOf } from "../../src/lesson/named";
import { namedAt, openedAt, panelsAt, writtenInLesson, writtenInRun } from "../../src/lesson/stepFocus";
import type { WasmCluster } from "../lessons/wasmCluster";
import type { SessionState } from "../../src/model/eventLog/sessionState";
import { insideModel, type InsideModel } from "../../src/model/inside/insideModel";
import { loopFromItems } from "../../src/model/inside/loop";
import { itemsAt, positionOf, type PastEvents } from "../../src/model/inside/position";
import { latestRound } from "../../src/model/inside/round";
import { InsideSchema } from "../../src/pb/insidepb/v1/insidepb_pb";
import type { Event } from "../../src/pb/sessionpb/v1/event_pb";
import type { Run } from "../../src/pb/sessionpb/v1/run_pb";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { exists, findShown, hasPart, isAmong, nameOfPart, screens, shownRegion, type Picture } from "./lessonPicture";

/** The end of a step. */
interface Instant {
  readonly state: SessionState;
  readonly run: Run;
  /** The run that is shown beside it. */
  readonly other: Run | undefined;
}

/** The lesson must have no other mistakes. */
export async function checkPictures(lesson: Lesson, core: WasmCluster): Promise<Mistake[]> {
  const mistakes: Mistake[] = [];
  for (const [at, { state, run, other }] of await play(lesson, core)) {
    const own = pictureOf(state);
    const opened = state.cluster.stores.find(({ id }) => id === openedAt(lesson, at));
    const pictures = [opened ? { ...own, inside: await lookInside(core, run, own, opened.id) } : own];
    if (other) pictures.push(pictureOf(await replay(core, other, own.nowMicros)));
    const sentences = checkStep(lesson, at, pictures);
    mistakes.push(...sentences.map((sentence) => ({ line: lesson.steps[at].line, sentence: `Step ${at + 1} ${sentence}` })));
  }
  return mistakes;
}

function checkStep(lesson: Lesson, stepIndex: number, pictures: readonly Picture[]): string[] {
  const { question, task, script, pointsAt } = lesson.steps[stepIndex];
  const panels = panelsAt(lesson, stepIndex);
  const written = [...writtenInLesson(lesson), ...writtenInRun(pictures[0].cluster)];
  const readings = [
    ...Array.from({ length: (task?.hints.length ?? 0) + 1 }, (_, hints) => ({ stepIndex, chosen: null, hints })),
    ...(question?.answers ?? []).map((_, answer) => ({ stepIndex, chosen: [answer], hints: 0 })),
  ];
  const isMoving = script.some((line) => "hidden" in line && !line.hidden);
  const found = new Map<string, Set<string>>();
  for (const screen of screens) {
    const report = (what: string): unknown => found.set(what, (found.get(what) ?? new Set<string>()).add(screen.name));
    for (const reading of readings) {
      const focus = { panels, pointsAt, named: namedAt(lesson, reading, written) };
      const shown = pictures.map((picture) => findShown(picture, focus, screen, pictures.length));
      for (const thing of focus.named) {
        if (pictures.some(({ cluster }, i) => exists(thing, cluster) && !isAmong(thing, shown[i]))) report(`names ${nameOf(thing)}`);
      }
      for (const part of pointsAt) {
        if (!pictures.some((picture, i) => hasPart(part, picture, focus, shown[i], isMoving))) report(`points at ${nameOfPart(part)}`);
      }
    }
  }
  return [...found].map(([what, where]) => `${what}, which cannot be seen on ${[...where].join(" or ")}.`);
}

/** Returns the end of each step that has a picture, by its index. */
async function play(lesson: Lesson, core: WasmCluster): Promise<Map<number, Instant>> {
  let other: Run | undefined;
  const cluster: LessonCluster = {
    get state() {
      return core.state;
    },
    send: (command) => {
      if (command.case === "reset") other = undefined;
      return core.send(command);
    },
    play: () => core.play(),
    compare: (run) => Promise.resolve((other = run)),
  };
  const player = new LessonPlayer(lesson, cluster, () => {}, { instantly: true });
  core.onWatchMet = (met) => player.watchMet(met);
  const instants = new Map<number, Instant>();
  for (const at of lesson.steps.keys()) {
    await (at === 0 ? player.start() : player.goTo(at));
    if (lesson.steps[at].isSlide) continue;
    const reply = await core.send({ case: "exportRun", value: {} });
    if (reply?.result.case !== "run") throw new Error(`step ${at + 1} has no run`);
    instants.set(at, { state: core.state, run: reply.result.value, other });
  }
  player.stop();
  return instants;
}

function pictureOf({ cluster, status, checkResults }: SessionState): Picture {
  return { cluster, nowMicros: Number(status?.nowMicros ?? 0n), hasViolation: checkResults.violations.length > 0 };
}

async function replay(core: WasmCluster, run: Run, nowMicros: number): Promise<SessionState> {
  await core.send({ case: "reset", value: { run } });
  await core.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: BigInt(nowMicros) } });
  return core.state;
}

async function lookInside(core: WasmCluster, run: Run, { cluster, nowMicros }: Picture, storeId: number): Promise<InsideModel> {
  const events: Event[] = [];
  core.onEvents = (more) => more.forEach((event) => (events[Number(event.seq) - 1] = event));
  await replay(core, run, nowMicros + 1);
  core.onEvents = () => {};
  const past: PastEvents = { startSeq: 0, eventsBetween: (after, through) => events.slice(after, through) };
  const position = positionOf(past, cluster.seq);
  if (!position) throw new Error(`the run has no event ${cluster.seq}`);
  await core.send({ case: "reset", value: { run } });
  const step = BigInt(position.step);
  const reply = await core.send({ case: "getInside", value: { storeId: BigInt(storeId), fromStep: step, throughStep: step } });
  if (!reply || reply.failure) throw new Error(reply?.failure ?? "the core did not answer");
  const insides = reply.insides.map((bytes) => fromBinary(InsideSchema, bytes));
  return insideModel({
    cluster,
    store: cluster.stores.find(({ id }) => id === storeId)!,
    regionId: shownRegion(cluster),
    round: latestRound(past, cluster.seq, storeId, true),
    loop: loopFromItems(itemsAt(insides, position)),
    missing: null,
  });
}
