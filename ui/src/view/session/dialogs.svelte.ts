import type { KeyVerb } from "../../model/command/keyForm";
import type { Config } from "../../pb/sessionpb/v1/run_pb";

/** The dialogs and tools that several parts of the page can open. They close when the page goes to another place. */
const closed = {
  search: false,
  keys: false,
  keyTable: false,
  share: false,
  shareLesson: false,
  handIn: false,
  run: false,
  yourRuns: false,
  scenes: false,
  find: false,
  branches: false,
  /** fromStage: the editor begins with the logs on the stage. settings: those for the run that it starts, if not the defaults. */
  givenLogs: null as { readonly fromStage: boolean; readonly settings?: Config } | null,
  files: false,
  recovery: false,
  partition: false,
  joinStore: false,
  /** An action on a real cluster, which waits for the user's yes. */
  confirm: null as { readonly title: string; readonly detail: string; run(): void } | null,
  timeoutStoreId: 0,
  send: null as KeyVerb | null,
  link: null as { readonly from: number; readonly to: number } | null,
};

export const dialogs = $state({ ...closed });

export const closeDialogs = (): void => void Object.assign(dialogs, closed);
