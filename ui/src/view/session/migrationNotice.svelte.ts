/** Says, once, that a run was made in another revision, and what has become of its actions. */
import { fromCore, t } from "../../i18n";
import type { MigratedAction, Migration } from "../../pb/sessionpb/v1/run_pb";
import { notices, type NoticeAction } from "./notices.svelte";

/** To name a command takes all parsers, which are loaded on demand. Until then, the core's words have to do. */
let describe = $state.raw(({ number, failure }: MigratedAction): string => `${t("Action {number}", { number })} ${fromCore(failure)}`);

interface Additions {
  readonly action?: NoticeAction;
  /** The lines that fail today in the lesson to which the run belongs. */
  readonly mistakes?: readonly { readonly line: number; readonly sentence: string }[];
}

export function showMigration({ actions }: Migration, { action, mistakes = [] }: Additions = {}): void {
  if (actions.length > 0) {
    import("../../model/command/describeMigrated").then((part) => (describe = part.describeMigratedAction)).catch(() => {});
  }
  const details = $derived([
    ...mistakes.map(({ line, sentence }) => t("Line {line} of the lesson: {mistake}", { line, mistake: sentence })),
    ...actions.map(describe),
  ]);
  const sentence = (): string => t("This run was made by another version of raftplay, and may go differently in this one.");
  notices.show({ tone: "info", topic: "migration", sentence, details: () => details, action });
}

export function dismissMigration(): void {
  notices.dismiss(notices.all.find(({ topic }) => topic === "migration"));
}
