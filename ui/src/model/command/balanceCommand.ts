/** "balance with S4 without S3 dry run", "balance keep", "balance off". The options can also be written as for `raftplay ctl balance`. */
import { t } from "../../i18n";
import { balance } from "../actions/builders";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { exampleStore, parseStoreId, parseStoreNumber, type CommandLimits } from "./limits";
import { CommandSyntaxError, type Token } from "./tokenizer";

/** The command has no sentence that confirms it, because the balance reports its own progress. */
export function parseBalance(given: readonly Token[], limits: CommandLimits): FaultCommand {
  const words = given
    .map(({ text }) => text.replace(/^-+(?=[a-z])/i, ""))
    .join(" ")
    .replace(/\bdry[ -]?run\b/gi, "dry-run")
    .split(/[\s,、=]+/)
    .filter((word) => !/^(and)?$/i.test(word));
  if (/^(keep )?(off|stop)$/i.test(words.join(" "))) return newFaultCommand(balance({ stop: true }), "");

  const how = { withStoreIds: [] as bigint[], withoutStoreIds: [] as bigint[], dryRun: false, keep: false };
  let stores = how.withStoreIds;
  for (const [at, text] of words.entries()) {
    const word = text.toLowerCase();
    if (word === "dry-run") how.dryRun = true;
    else if (word === "keep" || word === "on") how.keep = true;
    else if (word === "with" || word === "without") {
      if (!parseStoreNumber(words[at + 1] ?? "")) {
        const example = { command: `balance ${word}`, store: exampleStore(limits) };
        throw new CommandSyntaxError(t("{command} takes a store, for example: {command} {store}", example));
      }
      stores = word === "with" ? how.withStoreIds : how.withoutStoreIds;
    } else if (parseStoreNumber(word)) {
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

/** What may follow the words before, which are in lower case. */
export function completeBalance(before: readonly string[], word: string, stores: readonly string[]): readonly string[] {
  const used = before.map((text) => text.replace(/^--/, ""));
  const unused = (all: readonly string[]) => all.filter((text) => !used.includes(text.toLowerCase()));
  const last = used[used.length - 1];
  if (last === "off") return [];
  if (last === "dry") return ["run"];
  if (last.startsWith("with") || word.startsWith("s")) return unused(stores);
  const options = unused(["without", "with", "dry-run", "keep"]);
  if (word.startsWith("-")) return options.map((option) => `--${option}`);
  return used.length === 1 ? [...options, "off"] : options;
}
