/** The draft that this tab has in the editor. A new one never replaces one that the user has changed. */
import { tabStorage } from "../../../source/storage";
import { deleteDraft, listDrafts, newDraftKey, readDraft, storeDraft, type Draft } from "../../../source/storedDrafts";

const openKey = "raftplay.openDraft";

class Drafts {
  open = $state.raw<Draft | null>(readDraft(tabStorage.get(openKey)) ?? listDrafts()[0] ?? null);
  /** False if the browser has refused to store the open draft. */
  isStored = $state(true);

  constructor() {
    // Another tab has changed the same draft.
    addEventListener("storage", ({ key }) => {
      if (key && key === this.open?.key) this.open = readDraft(key) ?? this.open;
    });
    addEventListener("beforeunload", (event) => {
      if (!this.isStored && this.open?.isEdited) event.preventDefault();
    });
  }

  /** Opens a new draft, or the one that has this text already. */
  begin(text: string, leftOut: readonly string[] = []): void {
    const stored = listDrafts();
    const same = stored.find((draft) => draft.text === text);
    for (const draft of stored) if (!draft.isEdited && draft !== same) deleteDraft(draft);
    this.show(same ?? { key: newDraftKey(), text, leftOut, isEdited: false, savedMillis: 0 });
  }

  show(draft: Draft): void {
    this.open = { ...draft, savedMillis: Date.now() };
    this.isStored = storeDraft(this.open);
    tabStorage.set(openKey, draft.key);
  }

  change(changed: Partial<Pick<Draft, "text" | "leftOut">>): void {
    if (this.open) this.show({ ...this.open, ...changed, isEdited: true });
  }
}

export const drafts = new Drafts();
