import type { KeyVerb } from "../../model/command/keyForm";

/** The dialogs and tools that several parts of the page can open. They close when the page goes to another place. */
const closed = {
  keys: false,
  keyTable: false,
  share: false,
  run: false,
  scenes: false,
  files: false,
  recovery: false,
  partition: false,
  timeoutStoreId: 0,
  send: null as KeyVerb | null,
  link: null as { readonly from: number; readonly to: number } | null,
};

export const dialogs = $state({ ...closed });

export const closeDialogs = (): void => void Object.assign(dialogs, closed);
