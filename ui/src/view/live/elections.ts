/** The changes of leader that logs explain, and what the user can do with one. */
import { fromBinary } from "@bufbuild/protobuf";
import { incidentRun } from "../../model/actions/incidentRun";
import { storeName } from "../../model/describe";
import { LeaderChangeSchema, type LeaderChange } from "../../pb/etcdpb/v1/etcdpb_pb";
import { Role, type Event } from "../../pb/sessionpb/v1/event_pb";
import { router } from "../navigation/router.svelte";
import { session } from "../session/session.svelte";
import { spanMicrosDefault, spanMicrosMin } from "../timeline/chart/followPlayhead";
import { timelineWindow } from "../timeline/chart/timeWindow.svelte";

export type Change = LeaderChange & { readonly sentence: string; readonly seq: number; readonly timeMicros: number };

/** The page is one column, as App.svelte lays it out. */
export const isSmallScreen = (): boolean => matchMedia("(max-width: 860px)").matches;

const explainedAfterMicros = 4e6;
const electionEventsMax = 200;

/** An event stays the same, and so does what it explains. */
const explanations = new WeakMap<Event, LeaderChange>();

/** Those of the cluster that is shown. */
export function leaderChanges(): Change[] {
  return (session.run.events?.summary.marks ?? []).flatMap(({ event, seq, timeMicros }) => {
    if (event.body.case !== "foundInLog" || event.body.value.leaderChange.length === 0) return [];
    const { leaderChange, text } = event.body.value;
    const change = explanations.get(event) ?? fromBinary(LeaderChangeSchema, leaderChange);
    explanations.set(event, change);
    return [{ ...change, sentence: text, seq, timeMicros }];
  });
}

/** An election takes a few milliseconds. The diagram shows all of it, vote by vote, until the returned function is called. */
export function frameElection({ seq, timeMicros, toStore }: Change): () => void {
  const before = session.run.events?.eventsBetween(Math.max(0, seq - electionEventsMax), seq) ?? [];
  const began = before.findLast(
    ({ storeId, body }) =>
      storeId === toStore && body.case === "roleChanged" && body.value.roleBefore === Role.FOLLOWER && body.value.role !== Role.FOLLOWER,
  );
  const campaignMicros = began ? timeMicros - Number(began.timeMicros) : spanMicrosDefault / 2;
  const span = Math.max(spanMicrosMin, 1.8 * campaignMicros);
  timelineWindow.span = span;
  timelineWindow.end = timeMicros + 0.35 * span;
  return () => (timelineWindow.span = spanMicrosDefault);
}

/** Plays the election from the first line that shows that something is wrong. */
export async function playElection({ evidence, seq, timeMicros, withoutLeaderMicros }: Change): Promise<void> {
  // In a running cluster, the explanation follows a few seconds after the election.
  const began = timeMicros - Number(withoutLeaderMicros) - explainedAfterMicros;
  const election = evidence.some((line) => line.eventsAfter !== 0n)
    ? undefined
    : session.run.events?.summary.marks.find((mark) => mark.timeMicros >= began);
  const first = election?.seq ?? Math.min(...evidence.map((line) => seq + Number(line.eventsAfter)), seq);
  await session.seek(Math.max(1, first - 1));
  // On a small screen, the stage is below the explanation.
  if (isSmallScreen()) document.querySelector("main")?.scrollIntoView({ block: "center" });
  session.play();
}

/** Opens a simulated cluster shortly before the same fault. */
export async function simulateChange(change: Change): Promise<void> {
  const logged = { raft: session.config?.raft, stores: session.cluster.stores.length };
  const names = session.cluster.stores.map((s) => `S${s.id} is ${storeName(s.id)}`);
  await router.navigate(router.playground);
  const { signal, activity } = session;
  await session.loaded();
  if (signal.aborted || !activity.ownsRun || !session.hello) return;
  const { configDefault, limits } = session.hello;
  const run = configDefault && limits && incidentRun(change, configDefault, logged, limits.storesMax);
  if (!run) {
    session.notice = {
      tone: "bad",
      sentence: "The simulation cannot show this: the logs do not tell the cause, or the cluster is too large.",
    };
    return;
  }
  const sentence = `This simulated cluster is about to lose its leader for the same reason: ${names.join(", ")}. Press Play to see it. Then open “seed”, and try the same run with pre-vote, longer timeouts or more stores.`;
  await session.reset(run, { restorePosition: true, keepPrevious: true, sentence });
}
