import { create } from "@bufbuild/protobuf";
import { t } from "../../../i18n";
import { timeOutStore } from "../../../model/actions/builders";
import { joinSentences } from "../../../model/words/format";
import { wordSentences, type Analysis } from "../../../model/givenLogs/analysis";
import { withGivenLogs } from "../../../model/givenLogs/givenConfig";
import { ownRun } from "../../../model/navigation/route";
import { RunSchema, type Config } from "../../../pb/sessionpb/v1/run_pb";
import { router } from "../../session/navigation/router.svelte";
import { commands } from "../../session/commands";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";

interface Start {
  /** Those chosen under New run; null: the defaults. */
  readonly settings: Config | null;
  /** The store that times out at once; 0: none. */
  readonly firstStoreId: number;
  readonly play: boolean;
}

function describeStart({ stores }: Analysis): string {
  if (stores.some(({ term, indexOffset }) => term > 0 || indexOffset > 0)) {
    return t("The stores start as you have described them. None knows that one of your entries is committed.");
  }
  const term = Math.max(...stores.map(({ log }) => log.at(-1) ?? 0));
  return t("The stores start with your logs, in term {term}, and with nothing committed.", { term });
}

/** Where the stage differs from the question; "" if nowhere. */
export function describeStage({ renamed, startDifferences }: Analysis): string {
  const names = renamed && t("On the stage, the servers are called S1, S2 and so on, from the top.");
  return joinSentences([names, wordSentences(startDifferences)]);
}

/** Starts real stores with some logs, as the user's own run. */
export async function startRun(analysis: Analysis, { settings, firstStoreId, play }: Start): Promise<void> {
  if (router.route.kind !== ownRun.kind) await router.navigate(router.playground);
  await onScreen.loaded();
  const { signal, hello } = onScreen;
  const config = settings ?? hello?.configDefault;
  if (!config) return;
  // A phone shows three lines of a notice, which is only enough for one of the two.
  const sentence = (): string => describeStage(analysis) || describeStart(analysis);
  if (!(await runs.open(create(RunSchema, { config: withGivenLogs(config, analysis) }), { sentence, about: { origin: t("Given logs") } })))
    return;
  panels.logs = "open";
  // A phone has room for one of them: the stage of a run that plays, or else the logs.
  panels.sheet = play ? null : "logs";
  if (firstStoreId > 0) await commands.act(timeOutStore(firstStoreId, onScreen.regionId));
  if (play && !signal.aborted) playback.play();
}
