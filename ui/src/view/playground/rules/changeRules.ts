/** Repeats the playground's run under other rules. A rule holds for a whole run, so that the run's link says all there is to say. */
import { t, type Wording } from "../../../i18n";
import { describeOwnSettings } from "../../../model/comparison/comparison";
import { capitalize } from "../../../model/words/format";
import { paperOptions } from "../../../model/state/paperSettings";
import { changesARule } from "../../../model/decisions/ruleId";
import { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../../pb/sessionpb/v1/run_pb";
import { openComparison } from "../compare/openComparison";
import { repeatWithBranches } from "../compare/repeatBranches";
import { chosenRun } from "../../session/chosenRun.svelte";
import { commands } from "../../session/commands";
import { contributions } from "../../session/contributions.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";

export const canChangeRules = (): boolean => onScreen.isSimulated && contributions.activity.ownsRun === true;

/** A change builds on the run that the one before it leaves, so it waits for that one. */
let latestChange: Promise<unknown> = Promise.resolve();

function inTurn<Result>(change: () => Promise<Result>): Promise<Result> {
  const result = latestChange.then(change, change);
  latestChange = result;
  return result;
}

/** Bug.UNSPECIFIED stands for all changes, and restores the rules. Resolves with the sentence that says why nothing was done, or "". */
export function changeRule(change: Bug, isOn: boolean): Promise<string> {
  return inTurn(() => changeRuleNow(change, isOn));
}

async function changeRuleNow(change: Bug, isOn: boolean): Promise<string> {
  if (!canChangeRules()) return t("Rules can be changed only in the playground.");
  const adds = isOn && change !== Bug.UNSPECIFIED;
  const isMeant = (bug: Bug): boolean => (change === Bug.UNSPECIFIED ? changesARule(bug) : bug === change);
  if (chosenRun.configs.every((config) => config?.bugs.some(isMeant) === adds)) return t("Nothing has changed: it was already so.");
  const sentence = () =>
    adds
      ? t("The run was repeated from its start with the changed rule, and with the same actions.")
      : t("The run was repeated from its start with the rule intact, and with the same actions.");
  await repeatWith((config) => {
    config.bugs = config.bugs.filter((bug) => !isMeant(bug));
    if (adds) config.bugs.push(change);
  }, sentence);
  return "";
}

export function repeatAsInThePaper(): Promise<void> {
  const sentence = () => t("The run was repeated from its start as in the paper, with the same actions.");
  return inTurn(() => repeatWith((config) => Object.assign(config.raft!, paperOptions), sentence));
}

async function repeatWith(change: (config: Config) => void, sentence: Wording): Promise<void> {
  await commands.repeatWith(change, () => repeatThisRun(change, sentence));
  if (!chosenRun.isOther) return;
  notices.show({
    tone: "info",
    sentence: () => t("In the other run: {reason}", { reason: sentence() }),
    isPassing: true,
  });
}

async function repeatThisRun(change: (config: Config) => void, sentence: Wording): Promise<void> {
  const play = onScreen.playing;
  const repeated = await repeatWithBranches(change);
  if (!repeated) return;
  const { run, branches } = repeated;
  if (branches === null) return void notices.error(() => t("The branches of this run could not be repeated, so nothing has changed."));
  const { kept } = runs;
  const origin = kept ? capitalize(describeOwnSettings(run.config!, kept.whole.run.config!)) : "";
  await runs.open(run, { play, sentence, branches, about: { ...kept?.about, origin }, isWork: kept?.isWork });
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
