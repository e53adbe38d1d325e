/** The changes of leader that logs explain, and what the user can do with one. */
import { fromCore, t } from "../../../i18n";
import { incidentRun } from "../../../model/actions/incidentRun";
import { storeName } from "../../../model/words/describe";
import type { LeaderChange } from "../../../pb/etcdpb/v1/etcdpb_pb";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { router } from "../../session/navigation/router.svelte";
import { contributions } from "../../session/contributions.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { spanMicrosDefault, spanMicrosMin } from "../../playground/timeline/chart/followPlayhead";
import { timelineWindow } from "../../playground/timeline/chart/timeWindow.svelte";
import { describeChange, leaderChangeOf } from "../../../model/words/phrase";
import { joinFacts } from "../../../model/words/format";

export type Change = LeaderChange & { readonly sentence: string; readonly seq: number; readonly timeMicros: number };

const explainedAfterMicros = 4e6;
const electionEventsMax = 200;

/** Those of the cluster that is shown. */
export function leaderChanges(): Change[] {
  return (onScreen.run.events?.summary.marks ?? []).flatMap(({ event, seq, timeMicros }) => {
    if (event.body.case !== "foundInLog" || event.body.value.leaderChange.length === 0) return [];
    const change = leaderChangeOf(event.body.value);
    return [{ ...change, sentence: describeChange(event.body.value), advice: change.advice.map(fromCore), seq, timeMicros }];
  });
}

/** An election takes a few milliseconds. The diagram shows all of it, vote by vote, until the returned function is called. */
export function frameElection({ seq, timeMicros, toStore }: Change): () => void {
  const before = onScreen.run.events?.eventsBetween(Math.max(0, seq - electionEventsMax), seq) ?? [];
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
    : onScreen.run.events?.summary.marks.find((mark) => mark.timeMicros >= began);
  const first = election?.seq ?? Math.min(...evidence.map((line) => seq + Number(line.eventsAfter)), seq);
  await playback.seek(Math.max(1, first - 1));
  panels.showStage();
  playback.play();
}

/** Opens a simulated cluster shortly before the same fault. */
export async function simulateChange(change: Change): Promise<void> {
  const logged = { raft: onScreen.config?.raft, stores: onScreen.cluster.stores.length };
  const members = onScreen.cluster.stores.map(({ id }) => ({ id, member: storeName(id) }));
  await router.navigate(router.playground);
  const { signal } = onScreen;
  const { activity } = contributions;
  await onScreen.loaded();
  if (signal.aborted || !activity.ownsRun || !onScreen.hello) return;
  const { configDefault, limits } = onScreen.hello;
  const run = configDefault && limits && incidentRun(change, configDefault, logged, limits.storesMax);
  if (!run) {
    notices.error(() => t("The simulation cannot show this: the logs do not tell the cause, or the cluster is too large."));
    return;
  }
  const names = () => members.map(({ id, member }) => t("S{id} is {member}", { id, member }));
  const sentence = () =>
    t(
      "This simulated cluster is about to lose its leader for the same reason: {names}. Press Play to see it. Then press New run, and try the same run with pre-vote, longer timeouts or more stores.",
      { names: joinFacts(names()) },
    );
  await runs.open(run, { sentence, about: { isFromFile: true } });
}
