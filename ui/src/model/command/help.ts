/** The list of commands with their descriptions, as the page shows it. */
import { say } from "../../i18n";
import { unsupportedReason, type HasCapability } from "../actions/capabilities";
import { commandGroups } from "./definitions";
import { usualExample, type Precondition } from "./examples";

export interface CommandHelp {
  /** The example as it reads without a cluster. */
  readonly usage: string;
  /** For fitExamples. */
  readonly template: string;
  readonly when?: Precondition;
  readonly does: string;
}

interface CommandHelpGroup {
  readonly title: string;
  readonly commands: readonly CommandHelp[];
}

export interface CommandManual {
  readonly groups: readonly CommandHelpGroup[];
  /** Commands that the source does not support, grouped by reason. */
  readonly refused: readonly { readonly reason: string; readonly usages: readonly string[] }[];
}

/** The commands that a source with these capabilities supports. */
export function commandManual(can: HasCapability): CommandManual {
  const groups: CommandHelpGroup[] = [];
  const refused = new Map<string, string[]>();
  for (const { title, commands } of commandGroups) {
    const possible: CommandHelp[] = [];
    const examples = commands.flatMap(({ needs, examples = [] }) => examples.map((example) => ({ needs, ...example })));
    for (const { template, does, needs, when } of examples) {
      const usage = usualExample(template);
      const reason = unsupportedReason(needs);
      if (can(needs)) possible.push({ usage, template, when, does: say(does) });
      else refused.set(reason, [...(refused.get(reason) ?? []), usage]);
    }
    if (possible.length > 0) groups.push({ title: title(), commands: possible });
  }
  return { groups, refused: [...refused].map(([reason, usages]) => ({ reason, usages })) };
}
