/** Repeats the playground's run under other rules. A rule holds for a whole run, so that the run's link says all there is to say. */
import { create } from "@bufbuild/protobuf";
import { t } from "../../i18n";
import { paperOptions } from "../../model/state/paperSettings";
import { changesARule } from "../../model/decisions/ruleId";
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { RunSchema, type Config } from "../../pb/sessionpb/v1/run_pb";
import { openComparison } from "../compare/openComparison";
import { contributions } from "../session/contributions.svelte";
import { onScreen } from "../session/onScreen.svelte";
import { runs } from "../session/runs";

export const canChangeRules = (): boolean => onScreen.isSimulated && contributions.activity.ownsRun === true;

/** Bug.UNSPECIFIED stands for all changes, and restores the rules. Resolves with the sentence that says why nothing was done, or "". */
export async function changeRule(change: Bug, isOn: boolean): Promise<string> {
  if (!canChangeRules()) return t("Rules can be changed only in the playground.");
  const before = onScreen.config?.bugs ?? [];
  const kept = before.filter((bug) => (change === Bug.UNSPECIFIED ? !changesARule(bug) : bug !== change));
  const bugs = isOn && change !== Bug.UNSPECIFIED ? [...kept, change] : kept;
  if (bugs.length === before.length) return t("Nothing has changed: it was already so.");
  const sentence =
    bugs.length > before.length
      ? t("The run was repeated from its start with the changed rule, and with the same actions.")
      : t("The run was repeated from its start with the rule intact, and with the same actions.");
  await repeatWith((config) => (config.bugs = bugs), sentence);
  return "";
}

export function repeatAsInThePaper(): Promise<void> {
  const sentence = t("The run was repeated from its start as in the paper, with the same actions.");
  return repeatWith((config) => Object.assign(config.raft!, paperOptions), sentence);
}

async function repeatWith(change: (config: Config) => void, sentence: string): Promise<void> {
  const { playing, signal } = onScreen;
  const run = await runs.exportRun();
  if (!run?.config || signal.aborted) return;
  change(run.config);
  const { version, config, nowMicros, actionsDone } = run;
  const actions = run.actions.map((action) => ({ ...action, byTime: true }));
  const repeated = create(RunSchema, { version, config, actions, actionsDone, nowMicros, byTime: true });
  await runs.reset(repeated, { restorePosition: true, keepPrevious: true, play: playing, sentence });
}

/** Shows the same actions with all rules intact beside the run. */
export async function tryBoth(): Promise<void> {
  const comparison = await openComparison();
  await comparison?.withSettings((config) => {
    // The runs must differ in the rule alone, and this change brings short appends with it.
    config.raft!.oneEntryPerAppend ||= config.bugs.includes(Bug.COMMIT_OLDER_TERMS);
    config.bugs = config.bugs.filter((bug) => !changesARule(bug));
  });
}
