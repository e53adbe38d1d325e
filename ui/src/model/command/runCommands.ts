/** Commands on the run as a whole: when it pauses, its load, its rules and its checks. */
import { msg, t } from "../../i18n";
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { changesARule, ruleChanges } from "../decisions/ruleId";
import { cutText } from "../state/bytes";
import { bugSlug, findBug } from "../words/describe/plantedBugs";
import { isConditionWord, withStoreNumbers } from "./conditionNames";
import { completeCondition } from "./conditions";
import type { CommandDefinition, ParsedCommand, Typing } from "./definition";
import { storeWord, type CommandLimits } from "./limits";
import { CommandSyntaxError, type Token } from "./tokenizer";
import { clientsCommand } from "./workloadCommands";

export const timeCommands: readonly CommandDefinition[] = [
  {
    name: "until",
    needs: Capability.WATCH,
    examples: [
      {
        template: "until two stores lead",
        does: msg("plays until this is true; the conditions are listed below"),
      },
    ],
    takes: "condition",
    parse: ({ args }, limits) => parseWatch(args[0].text, true, limits),
    complete: completeWatch,
  },
  {
    name: "pause when",
    needs: Capability.WATCH,
    examples: [
      {
        template: "pause when a store has crashed",
        does: msg("pauses whenever this happens, until you remove it above the events"),
      },
    ],
    takes: "condition",
    parse: ({ args }, limits) => parseWatch(args[0].text, false, limits),
    complete: completeWatch,
  },
];

export const runCommands: readonly CommandDefinition[] = [
  clientsCommand,
  {
    name: "find",
    needs: Capability.RESET,
    examples: [
      {
        template: "find three stores lead",
        does: msg("searches for faults that make this true, and shows them as a new branch; it takes the conditions of until"),
      },
    ],
    takes: "condition",
    parse: ({ args: [{ text }] }, { cluster }) => ({ kind: "find", text, condition: withStoreNumbers(text, cluster) }),
    complete: completeWatch,
  },
  {
    name: "change rule",
    needs: Capability.RESET,
    examples: [
      {
        template: "change rule commit-needs-all",
        does: msg("repeats the run with a changed rule of the paper; Rules lists the changes, and change rule none undoes them"),
      },
    ],
    aliases: ["change rules"],
    parse({ args, storeId, regionId }) {
      if (storeId || regionId) throw new CommandSyntaxError(t("A rule changes for the whole cluster, so this takes no @store or #region"));
      return parseRuleChange(args);
    },
    complete: ({ args }) => (args.length === 0 ? [...ruleChanges.map(bugSlug), "none"] : []),
  },
  {
    name: "recover",
    needs: Capability.CHECK_RECOVERY,
    examples: [
      {
        template: "recover",
        does: msg("checks whether the cluster would recover if a random quorum were repaired"),
      },
    ],
    parse({ args }) {
      if (args.length > 0) throw new CommandSyntaxError(t("recover takes no arguments"));
      return { kind: "recover" };
    },
  },
  {
    name: "help",
    synonyms: ["man", "commands", "h", "-h", "--help"],
    needs: Capability.READ,
    aliases: ["?"],
    parse: () => ({ kind: "help" }),
  },
];

function parseWatch(text: string, once: boolean, { cluster }: CommandLimits): ParsedCommand {
  return { kind: "until", text, condition: withStoreNumbers(text, cluster), once };
}

function completeWatch({ args, word }: Typing, { storeIds, cluster }: CommandLimits): readonly string[] {
  const stores = storeIds.map((id) => {
    const name = storeWord(id, cluster);
    return isConditionWord(name) ? `S${id}` : name;
  });
  return completeCondition([...args, word], stores);
}

function parseRuleChange(words: readonly Token[]): ParsedCommand {
  const name = words.map(({ text }) => text).join(" ");
  if (!name) throw new CommandSyntaxError(t("Name a change, for example: change rule commit-needs-all"));
  const change = findBug(name);
  if (change !== undefined && (change === Bug.UNSPECIFIED || changesARule(change))) return { kind: "changeRule", change };
  throw new CommandSyntaxError(t("There is no rule change “{name}”. Press Rules to see them all", { name: cutText(name, 40) }));
}
