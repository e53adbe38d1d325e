/** The user's runs, as their list shows them. */
import { fromBinary } from "@bufbuild/protobuf";
import { locale, t, tn } from "../../../i18n";
import { commandOf } from "../../../model/command/describeMigrated";
import { ActionSchema } from "../../../pb/sessionpb/v1/run_pb";
import type { Entry } from "../../../source/work/database";
import { textOf, type RunValue, type StoreLook } from "../../../source/work/runRecord";

export interface ListedRun {
  readonly title: string;
  /** Its time, its origin and its branches. */
  readonly details: string;
  readonly stores: readonly StoreLook[];
}

/** To make one takes longer than to format a hundred times. */
const timeFormats = new Map<string, Intl.DateTimeFormat>();

function formatTime(millis: number): string {
  const tag = locale();
  if (!timeFormats.has(tag)) timeFormats.set(tag, new Intl.DateTimeFormat(tag, { dateStyle: "medium", timeStyle: "short" }));
  return timeFormats.get(tag)!.format(millis);
}

/** An action whose command depends on the cluster goes by its name in the schema, such as "set network". */
function describeAction(bytes: Uint8Array, stores: number): string {
  const action = fromBinary(ActionSchema, bytes);
  return commandOf(action, stores) || action.action.case!.replace(/[A-Z]/g, " $&").toLowerCase();
}

/** "put city Kyoto, crash S1". */
function titleOf({ firstActions, actions, seed, origin, stores }: RunValue): string {
  const commands = firstActions.map((bytes) => describeAction(bytes, stores.length));
  if (commands.length === 0)
    return actions > 0 ? tn(actions, "{count} action", "{count} actions") : textOf(origin) || t("Seed {seed}", { seed });
  const more = actions - commands.length;
  return more > 0
    ? tn(more, "{commands} and {count} more", "{commands} and {count} more", { commands: commands.join(", ") })
    : commands.join(", ");
}

/** An entry may come from a file, and hold anything. */
export function describeRun({ value, changedMillis }: Entry<RunValue>): ListedRun {
  try {
    const title = textOf(value.name) || titleOf(value);
    const branches = value.branches > 1 && tn(value.branches, "{count} branch", "{count} branches");
    const details = [formatTime(changedMillis), value.origin !== title && textOf(value.origin), branches].filter(Boolean).join(" · ");
    return { title, details, stores: [...value.stores].slice(0, 9) };
  } catch {
    return { title: t("A damaged run"), details: "", stores: [] };
  }
}
