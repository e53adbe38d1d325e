/** The commands that a task offers as buttons. */
import { commandNamed } from "../model/command/definitions";
import type { CommandHelp } from "../model/command/help";
import type { ScriptLine, Task } from "./lesson";
import { ruleWordsOf } from "./taskRules";

/** For a task that names too few commands besides those of its solution. */
const spareCommands = ["get city", "heal", "put city Lima", "timeout S1", "crash S1", "partition S1", "clock S1 2x"];
const othersMin = 2;

/** "get" for "@S1 get city". */
function commandName(command: string): string {
  return /(?:^|\s)([a-z]+)/.exec(command.toLowerCase())?.[1] ?? "";
}

/** Those of the solution among others, in alphabetical order, which says nothing about the solution. */
export function offeredCommands({ solution, wrong, offers, rules }: Task): string[] {
  const commandsOf = (script: readonly ScriptLine[]): string[] => script.flatMap(({ kind, text }) => (kind === "command" ? text : []));
  const needed = commandsOf(solution);
  if (needed.length + offers.length === 0) return [];
  const isOther = (command: string): boolean => {
    const definition = commandNamed(commandName(command));
    const names = definition ? ruleWordsOf(definition) : [];
    const isExcluded = [...names, ...command.split(" ")].some((word) => rules.without.includes(word));
    const isAllowed = rules.only.length === 0 || names.some((name) => rules.only.includes(name));
    return isAllowed && !isExcluded && !needed.includes(command);
  };
  const others = new Set(offers.length > 0 ? offers : commandsOf(wrong.flat()).filter(isOther));
  for (const spare of spareCommands.filter(isOther)) if (offers.length === 0 && others.size < othersMin) others.add(spare);
  const key = (command: string): string => `${commandName(command)} ${command}`;
  return [...new Set([...needed, ...others])].sort((a, b) => (key(a) < key(b) ? -1 : 1));
}

/** The entry of the manual that is most like a command, and the one about @S1 if the command names its store. */
export function helpFor(command: string, manual: readonly CommandHelp[]): CommandHelp[] {
  const wordsOf = (text: string): string[] =>
    text
      .replace(/^@\S+ /, "")
      .replace(/\d+/g, "1")
      .split(" ");
  const words = wordsOf(command);
  // After a key, only flags tell the forms of a command apart.
  const counts = (word: string): boolean => word.startsWith("--") || !/^(put|get)$/.test(words[0]);
  const likeness = ({ usage }: CommandHelp): number => wordsOf(usage).filter((word) => counts(word) && words.includes(word)).length;
  const definition = commandNamed(commandName(command));
  const named = manual.filter(({ usage }) => commandName(usage) === (definition?.explainedWith ?? definition?.name));
  const best = named.sort((a, b) => likeness(b) - likeness(a)).slice(0, 1);
  return [...best, ...manual.filter(({ usage }) => usage.startsWith("@") && command.startsWith("@"))];
}
