/** All commands, in the order of the help. */
import { tc } from "../../i18n";
import type { Action } from "../actions/builders";
import type { Cluster } from "../state/state";
import type { CommandDefinition } from "./definition";
import { keyCommands } from "./keyCommands";
import { linkCommands } from "./linkCommands";
import { messageCommands } from "./messageCommands";
import { regionCommands } from "./regionCommands";
import { runCommands, timeCommands } from "./runCommands";
import { storeCommands } from "./storeCommands";

export const commandGroups = [
  { title: () => tc("group of commands", "Keys"), commands: keyCommands },
  { title: () => tc("group of commands", "Regions and members"), commands: regionCommands },
  { title: () => tc("group of commands", "Stores"), commands: storeCommands },
  { title: () => tc("group of commands", "Network"), commands: linkCommands },
  { title: () => tc("group of commands", "Messages"), commands: messageCommands },
  { title: () => tc("group of commands", "Time"), commands: timeCommands },
  { title: () => tc("group of commands", "Workloads and checks"), commands: runCommands },
];

export const definitions = commandGroups.flatMap(({ commands }) => commands);

/** The words that a command can begin with. */
export const commandNames = [...new Set(definitions.map(({ name }) => name.split(" ")[0]))];

export function spellingsOf({ name, aliases = [] }: CommandDefinition): string[] {
  return [name, ...aliases];
}

export function commandNamed(name: string): CommandDefinition | undefined {
  return definitions.find((definition) => spellingsOf(definition).includes(name));
}

interface FoundCommand {
  readonly definition: CommandDefinition;
  readonly name: string;
  /** The number of words in the name. */
  readonly length: number;
}

/** The command with which the words begin. "add store" goes before "add". */
export function findCommand(words: readonly string[]): FoundCommand | undefined {
  for (const length of [2, 1]) {
    const name = words.slice(0, length).join(" ").toLowerCase();
    const definition = commandNamed(name);
    if (definition && name.split(" ").length === length) return { definition, name, length };
  }
  return undefined;
}

/** The commands whose work an action does, such as put and delete for "put a 1; delete b". */
export function commandsCovering({ action }: Action, cluster: Cluster): CommandDefinition[] {
  const all = definitions.filter(({ covers, print }) => (covers ?? print)?.(action, cluster));
  return all.filter(({ name }) => !all.some(({ kindOf }) => kindOf === name));
}
