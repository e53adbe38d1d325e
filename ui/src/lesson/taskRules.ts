/** The rules of a task: which commands it allows, and how many. */
import { t, tn } from "../i18n";
import type { CommandDefinition } from "../model/command/definition";
import { commandsCovering, definitions, spellingsOf } from "../model/command/definitions";
import type { CommandLimits } from "../model/command/limits";
import { guessLines, printAction } from "../model/command/printAction";
import { isWord, tokenize } from "../model/command/tokenizer";
import { noCluster, type Cluster } from "../model/state/state";
import { formatSeries } from "../model/words/format";
import type { Action } from "../pb/sessionpb/v1/run_pb";
import { waitCommand, type Lesson, type Mistake, type TaskRules } from "./lesson";

/** The words by which a rule can name a command. */
export function ruleWordsOf(definition: CommandDefinition): string[] {
  return [...spellingsOf(definition), ...(definition.kindOf ? [definition.kindOf] : [])];
}

/** The first of the words that names a command or a flag of the action. cluster: the state before the action. */
export function findExcluded(without: readonly string[], action: Action, cluster: Cluster): string | undefined {
  const used = commandsCovering(action, cluster).flatMap((definition) => {
    const tokens = tokenize(guessLines(definition, action, cluster).at(-1) ?? "", true);
    const flags = definition.flags?.filter((flag) => tokens.some((token) => isWord(token, flag)));
    return [...ruleWordsOf(definition), ...(flags ?? [])];
  });
  return without.find((word) => used.includes(word));
}

function isAmong(only: readonly string[], action: Action, limits: CommandLimits): boolean {
  const allowed = definitions.filter((definition) => ruleWordsOf(definition).some((word) => only.includes(word)));
  if (action.action.case === "addStore" && allowed.some(({ addsStores }) => addsStores)) return true;
  const used = commandsCovering(action, limits.cluster ?? noCluster);
  // No command covers an action that changes nothing, such as the second cut of a link.
  if (used.length === 0) return printAction(action, limits, allowed) !== "";
  return used.every((definition) => allowed.includes(definition));
}

/** The words in a lesson's rules that are neither a command nor a flag. They match nothing, so the lesson still plays. */
export function ruleWarnings({ ruleWords }: Lesson): Mistake[] {
  const known = [waitCommand, ...definitions.flatMap((definition) => [...spellingsOf(definition), ...(definition.flags ?? [])])];
  const unknown = ruleWords.filter(({ text }) => !known.includes(text));
  return unknown.map(({ line, text }) => ({
    line,
    sentence: t("“{text}” is neither a command nor a flag, so it matches nothing. Write names with commas between them, as in: without crash, --stale", { text }),
  }));
}

/** Why a task does not allow the actions of a command, in a sentence; "" if it does. done: the number of actions since the task began. */
export function taskRefusal(rules: TaskRules, actions: readonly Action[], done: number, limits: CommandLimits): string {
  if (actions.length === 0) return "";
  const excluded = actions.map((action) => findExcluded(rules.without, action, limits.cluster ?? noCluster)).find(Boolean);
  if (excluded) return t("This task has to be solved without {command}.", { command: excluded });
  const isAllowed = rules.only.length === 0 || actions.every((action) => isAmong(rules.only, action, limits));
  if (!isAllowed) return t("This task allows only {commands}.", { commands: formatSeries(rules.only) });
  if (rules.commandsMax > 0 && done >= rules.commandsMax) {
    return tn(rules.commandsMax, "This task allows one command. Start it again to try something else.", "This task allows {count} commands. Start it again to try something else.");
  }
  const left = rules.commandsMax - done;
  if (rules.commandsMax > 0 && actions.length > left) {
    return t("This takes {count} steps, and each counts as a command. You have only {left} left.", { count: actions.length, left });
  }
  return "";
}
