/** The commands of a find as the page shows them. */
import { t } from "../../i18n";
import type { Command } from "../../pb/findpb/v1/find_pb";
import { storeWord } from "../command/limits";
import { messageTypes } from "../command/messageCommands";
import { wordFor } from "../command/tokenizer";
import type { Cluster } from "../state/state";
import { storeName } from "../words/describe/names";

/** From here on, a line has keys and values, which may look like stores. */
const keyCommand = /\b(?:put|get|delete|split) /;

/** The line with the names that the stores have on the stage. */
export function lineWithNames(line: string, cluster: Cluster): string {
  const end = keyCommand.exec(line)?.index ?? line.length;
  const named = line.slice(0, end).replace(/\bS(\d)\b/g, (_, id: string) => storeWord(Number(id), cluster));
  return named + line.slice(end);
}

/** Which message a command names by its number; "" if it names none. */
export function describeNamedMessage({ message }: Command): string {
  if (!message) return "";
  const ends = { from: storeName(Number(message.fromStore)), to: storeName(Number(message.toStore)) };
  const type = wordFor(messageTypes, message.type);
  return type ? t("{type} from {from} to {to}", { type, ...ends }) : t("a message from {from} to {to}", ends);
}
