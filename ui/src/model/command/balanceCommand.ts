/**
 * "balance with S4 without S3 dry run", "balance voters 3", "balance keep", "balance off". The options can also be written as for
 * `raftplay ctl balance`.
 */
import { msg, t } from "../../i18n";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { balance } from "../actions/builders";
import type { CommandDefinition, Typing } from "./definition";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { exampleStore, parseStoreId, parseStoreNumber, storeWords, type CommandLimits } from "./limits";
import { CommandSyntaxError, joinWords, type Token } from "./tokenizer";

export const balanceCommand: CommandDefinition = {
  name: "balance",
  needs: Capability.BALANCE,
  examples: [
    {
      template: "balance",
      does: msg("spreads replicas and leaders evenly over the stores that are up"),
    },
    { template: "balance dry run", does: msg("only shows which moves that would take") },
    {
      template: "balance without {follower}",
      does: msg("also empties that store, which then stays empty until you name it again, as in balance with S3"),
      when: "hasSpareStore",
    },
    {
      template: "balance voters 3",
      does: msg("also adds or removes voters until every region has 3"),
      when: "hasThreeStores",
    },
    {
      template: "balance keep",
      does: msg("goes on after splits and new stores; balance off stops any balance"),
    },
  ],
  parse({ args, storeId, regionId }, limits) {
    if (storeId || regionId) throw new CommandSyntaxError(t("balance is for the whole cluster, so it takes no @store or #region"));
    return parseBalance(args, limits);
  },
  complete: completeBalance,
  print(action, cluster) {
    if (action.case !== "balance") return false;
    const { withStoreIds, withoutStoreIds, voters, dryRun, keep, stop } = action.value;
    return joinWords(
      "balance",
      withStoreIds.length > 0 && `with ${storeWords(withStoreIds, cluster)}`,
      withoutStoreIds.length > 0 && `without ${storeWords(withoutStoreIds, cluster)}`,
      voters > 0 && `voters ${voters}`,
      dryRun && "dry run",
      keep && "keep",
      stop && "off",
    );
  },
};

function parseBalance(given: readonly Token[], limits: CommandLimits): FaultCommand {
  const words = given
    .map(({ text }) => text.replace(/^-+(?=[a-z])/i, ""))
    .join(" ")
    .replace(/\bdry[ -]?run\b/gi, "dry-run")
    .split(/[\s,、=]+/)
    .filter((word) => !/^(and)?$/i.test(word));
  if (/^(keep )?(off|stop)$/i.test(words.join(" "))) return newFaultCommand(balance({ stop: true }), "");

  const how = { withStoreIds: [] as bigint[], withoutStoreIds: [] as bigint[], dryRun: false, keep: false, voters: takeVoters(words) };
  let stores = how.withStoreIds;
  for (const [at, text] of words.entries()) {
    const word = text.toLowerCase();
    if (word === "dry-run") how.dryRun = true;
    else if (word === "keep" || word === "on") how.keep = true;
    else if (word === "with" || word === "without") {
      if (!parseStoreNumber(words[at + 1] ?? "", limits)) {
        const example = { command: `balance ${word}`, store: exampleStore(limits) };
        throw new CommandSyntaxError(t("{command} takes a store, for example: {command} {store}", example));
      }
      stores = word === "with" ? how.withStoreIds : how.withoutStoreIds;
    } else if (parseStoreNumber(word, limits)) {
      const id = BigInt(parseStoreId(text, limits));
      if (!stores.includes(id)) stores.push(id);
    } else {
      throw new CommandSyntaxError(
        t("balance cannot use {text} here. Examples: balance without S3, balance dry run, balance keep, balance off", { text }),
      );
    }
  }
  return newFaultCommand(balance(how), "");
}

/** Removes "voters 3" or "3 voters" from the words, and returns the number. It is 0 if there is none. */
function takeVoters(words: string[]): number {
  const at = words.findIndex((word) => /^voters?$/i.test(word));
  if (at < 0) return 0;
  const numberAt = [at + 1, at - 1].find((i) => /^\d+$/.test(words[i] ?? ""));
  if (numberAt === undefined || !/^[1-9]\d?$/.test(words[numberAt])) {
    throw new CommandSyntaxError(t("balance voters takes a number from 1 to 99, for example: balance voters 3"));
  }
  const voters = Number(words[numberAt]);
  words.splice(Math.min(at, numberAt), 2);
  return voters;
}

function completeBalance({ args, word, stores }: Typing): readonly string[] {
  const used = args.map((text) => text.replace(/^--/, ""));
  const unused = (all: readonly string[]) => all.filter((text) => !used.includes(text.toLowerCase()));
  const last = used.at(-1) ?? "";
  if (last === "off") return [];
  if (last === "dry") return ["run"];
  if (last === "voters") return ["3", "5"];
  if (last.startsWith("with") || word.startsWith("s")) return unused(stores);
  const options = unused(["without", "with", "voters", "dry-run", "keep"]);
  if (word.startsWith("-")) return options.map((option) => `--${option}`);
  return used.length === 0 ? [...options, "off"] : options;
}
