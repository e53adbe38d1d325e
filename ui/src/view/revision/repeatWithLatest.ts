/** Repeats a run of an older revision with the latest one. It opens as a link does, so the original stays where it is. */
import { t } from "../../i18n";
import { withUnseenSimulation } from "../../lesson/unseenSimulation";
import { joinSentences } from "../../model/words/format";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { encodeShareLink } from "../../source/runs/shareLink";
import { router } from "../navigation/router.svelte";
import { contributions } from "../session/contributions.svelte";
import { notices } from "../session/notices.svelte";
import { onScreen } from "../session/onScreen.svelte";
import { runs } from "../session/runs";

export async function repeatWithLatest(): Promise<void> {
  const { signal } = onScreen;
  const original = router.route;
  const run = await runs.exportRun();
  if (!run) return;
  const link = await inLatestRevision(run, signal)
    .then(encodeShareLink)
    .catch(() => "");
  if (signal.aborted) return;
  if (!link)
    return void notices.error(() =>
      t("The run cannot be repeated here. Save it as a file, for “raftplay sim run --revision latest --actions FILE”."),
    );

  const refusal = await router.navigate({ kind: "playground", link });
  const repeating = onScreen.signal;
  await contributions.activity.begun;
  if (refusal || repeating.aborted || notices.current?.tone === "bad") return;
  const { skipped } = runs;
  notices.show({
    tone: "info",
    sentence: () => joinSentences([t("This run repeats the same actions with today’s store."), skipped()]),
    action: {
      label: () => t("Back to the original run"),
      run: () => void router.navigate(original),
    },
  });
}

/** The core converts the run without playing it, so the position is added again. */
function inLatestRevision(run: Run, signal: AbortSignal): Promise<Run> {
  return withUnseenSimulation(async (core) => {
    await core.send({ case: "reset", value: { run, latestRevision: true } });
    const reply = await core.send({ case: "exportRun", value: {} });
    if (reply?.result.case !== "run") throw new Error("The simulation stopped.");
    const { steps, nowMicros, actionsDone } = run;
    return { ...reply.result.value, steps, nowMicros, actionsDone, byTime: true };
  }, signal);
}
