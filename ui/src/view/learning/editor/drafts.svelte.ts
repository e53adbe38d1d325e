/** The draft that this tab has in the editor. A new one never replaces another. */
import { t } from "../../../i18n";
import { openDraftKey } from "../../../lesson/migrateLessonWork";
import { tabStorage } from "../../../source/storage";
import { listDrafts, readDraft, type Draft } from "../../../lesson/storedDrafts";
import { Item } from "../../../source/work/work";
import { notices } from "../../session/notices.svelte";

class Drafts {
  open = $state.raw<Draft | null>(null);
  /** It changes when another tab has changed the same draft, because this one then continues in a copy. */
  id = $state("");
  #item: Item<Draft> | null = null;

  /** Opens the latest version of the draft that this tab had open, or else the newest draft. */
  async load(): Promise<void> {
    const before = this.open;
    const stored = await listDrafts();
    const wanted = this.id || tabStorage.get(openDraftKey);
    const entry = stored.find(({ id }) => id === wanted) ?? stored.at(0);
    const item = entry && (await Item.open<Draft>("draft", entry.id));
    // The user may have typed meanwhile.
    if (item && this.open === before) this.#use(item);
  }

  /** Opens a new draft, or the one that has this text already. */
  async begin(text: string, leftOut: readonly string[] = []): Promise<void> {
    const same = (await listDrafts()).find(({ value }) => value.text === text);
    if (same) return this.show(same.id);
    const item = new Item<Draft>("draft");
    void item.save({ text, leftOut, isEdited: false }, { isChange: false });
    this.#use(item);
  }

  async show(id: string): Promise<void> {
    const item = await Item.open<Draft>("draft", id);
    if (item) this.#use(item);
  }

  change(changed: Partial<Pick<Draft, "text" | "leftOut">>): void {
    if (!this.open) return;
    this.open = { ...this.open, ...changed, isEdited: true };
    void this.#item!.save(this.open, { isChange: true });
  }

  #use(item: Item<Draft>): void {
    this.#item = item;
    this.open = readDraft(item.entry!);
    this.#remember(item);
    item.moved = () => {
      if (this.#item !== item) return;
      this.#remember(item);
      notices.inform(() => t("Another tab has changed this draft, so you continue in a copy. Both versions are kept."));
    };
  }

  #remember({ id }: Item<Draft>): void {
    this.id = id;
    tabStorage.set(openDraftKey, id);
  }
}

export const drafts = new Drafts();
