/**
 * Saves the user's work as they go: runs, drafts, attempts at tasks, answers, gradings, and the votes of classes.
 *
 * No tab overwrites what it has not read. If another tab has changed an entry meanwhile, this one continues in a copy.
 *
 * IndexedDB is asynchronous, and drops a write that begins as the page ends. So whatever is unsaved when the page is hidden also goes to
 * localStorage, which is synchronous. The next page that loads saves it from there.
 */
import { sharedStorage } from "../storage";
import { database, randomId, suspendDatabase, type Database, type Entry, type Key, type Kind } from "./database";
import { fromText, toText } from "./workText";

/**
 * persistent: the browser keeps the work until the user deletes it. evictable: it may delete it when space is short, or after some days
 * without a visit. full and refused: the latest changes are not saved.
 */
export type StorageState = "persistent" | "evictable" | "full" | "refused";

/** Entries that are no work are removed when they have not been saved for this long, or when their kind has so many newer ones. */
const spareMillisMax = 7 * 24 * 3600_000;
const sparesMax = 50;
const retryMillis = 3_000;
const unsavedPrefix = "raftplay.unsaved.";

type Version<Value> = Pick<Entry<Value>, "value" | "isWork" | "changedMillis"> & { readonly stamp?: string };

/** A version of an entry that is to be saved. */
interface Write {
  readonly entry: Entry;
  /** Absent if the stored one is still right. */
  readonly body?: unknown;
  /** The user has changed it since it was last saved. */
  readonly isChange: boolean;
  /** The stamps of the versions that it may overwrite. */
  readonly replaces: readonly string[];
}

const unsaved = new Set<Item>();
const listeners = new Set<() => void>();
const beforeLeaving = new Set<() => void>();
let failure: "full" | "refused" | null = null;
let isPersistent = false;
let hasAskedToPersist = false;
let retry: ReturnType<typeof setTimeout> | undefined;
let saving: Promise<void> = Promise.resolve();

const findUnsaved = (kind: Kind, id: string): Item | undefined => [...unsaved].find((item) => item.kind === kind && item.id === id);
const notify = (): void => listeners.forEach((listener) => listener());

export const storageState = (): StorageState => failure ?? (isPersistent ? "persistent" : "evictable");

export const hasFailedChanges = (): boolean => failure !== null && [...unsaved].some((item) => item.hasUnsavedChange);

/** Calls a function when this tab has changed some work, or storageState has changed, until the returned function is called. */
export function onWorkChanged(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Calls a function just before the page may end, so that it can still save something, until the returned function is called. */
export function onLeaving(save: () => void): () => void {
  beforeLeaving.add(save);
  return () => beforeLeaving.delete(save);
}

/** One piece of work, as this tab knows it. */
export class Item<Value = unknown, Body = unknown> {
  readonly kind: Kind;
  /** It changes if another tab has written under the same id. The new one begins with the old one, up to its first "~". */
  id: string;
  /** Is called after the id has changed. */
  moved = (): void => {};
  /** null until it is first saved. */
  entry: Entry<Value> | null = null;
  body: Body | undefined;
  #write: Write | null = null;
  /** The stamps of the version that is stored, and of one that is on its way there. */
  #stamps: readonly string[] = [];
  /** Where localStorage has a version that is not saved yet, and which one that is. */
  #unsavedKey = "";
  #stashed: Write | null = null;

  constructor(kind: Kind, id = randomId()) {
    this.kind = kind;
    this.id = id;
  }

  /** The browser has stored its latest version. */
  get isSaved(): boolean {
    return !unsaved.has(this);
  }

  get hasUnsavedChange(): boolean {
    return this.#write?.isChange === true;
  }

  /** Resolves with null if there is no such work. Nothing in it has been checked: it may come from a file. */
  static async open<Value, Body = unknown>(kind: Kind, id: string): Promise<Item<Value, Body> | null> {
    await started();
    const own = findUnsaved(kind, id);
    if (own) return own as Item<Value, Body>;
    const [entry, body] = await read([kind, id]).catch(() => []);
    if (!entry) return null;
    const item = Object.assign(new Item<Value, Body>(kind, id), { entry, body });
    item.#stamps = [entry.stamp];
    return item;
  }

  /**
   * Saves a new version in the background, and resolves with whether that has succeeded. If not, this tab still has it.
   * isChange: the user has changed it, which makes it work. body: a large part that lists do without; by default it stays as it is.
   * With neither, the value is only another view of the same content, and of two tabs the later one counts.
   */
  save(value: Value, { isChange, body }: { readonly isChange: boolean; readonly body?: Body }): Promise<boolean> {
    const { entry } = this;
    const changedMillis = isChange || !entry ? Date.now() : entry.changedMillis;
    const stamp = isChange || body !== undefined ? undefined : entry?.stamp;
    return this.put({ value, isWork: isChange || entry?.isWork === true, changedMillis, stamp }, body, isChange);
  }

  /** Deletes it, or takes that back. A deleted entry is not listed, but stays for a while. */
  setDeleted(isDeleted: boolean): Promise<boolean> {
    const { value, changedMillis } = this.entry!;
    return this.put({ value, changedMillis, isWork: !isDeleted });
  }

  /** Is save for work that has its own time, such as that of a file. */
  async put({ value, isWork, changedMillis, stamp = randomId() }: Version<Value>, body?: Body, isChange = isWork): Promise<boolean> {
    const isListChanged = isChange || isWork !== (this.entry?.isWork ?? false);
    this.entry = { kind: this.kind, id: this.id, value, isWork, changedMillis, savedMillis: Date.now(), stamp };
    this.body = body ?? this.body;
    const before = this.#write;
    this.#write = { entry: this.entry, body: body ?? before?.body, isChange: isChange || before?.isChange === true, replaces: [] };
    unsaved.add(this);
    if (isListChanged) notify();
    if (isWork) void askToPersist();
    await saveAll();
    return this.isSaved || failure === null;
  }

  /** Reports whether its unsaved version deletes a stored one. */
  deletes({ stamp }: Entry): boolean {
    return !this.entry!.isWork && this.#stamps.includes(stamp);
  }

  /** For saveAll. */
  async flush(db: Database): Promise<void> {
    const write = this.#write;
    if (!write) return;
    const replaces = this.#stamps;
    this.#stamps = [...replaces, write.entry.stamp];
    const stored = await commit(db, { ...write, replaces }, this.body).catch((error: unknown) => {
      this.#stamps = replaces;
      throw error;
    });
    this.#stamps = [stored.stamp];
    const newer = this.#write === write ? null : this.#write;
    const hasMoved = stored.id !== this.id;
    this.id = stored.id;
    const entry = newer
      ? { ...newer.entry, id: stored.id, isWork: hasMoved ? stored.isWork || newer.isChange : newer.entry.isWork }
      : stored;
    this.entry = entry as Entry<Value>;
    this.#write = newer && { ...newer, entry };
    if (!newer) {
      unsaved.delete(this);
      sharedStorage.set(this.#unsavedKey, "");
      this.#unsavedKey = "";
    } else if (this.#unsavedKey) this.stash();
    if (!hasMoved) return;
    this.moved();
    notify();
  }

  /** Puts the unsaved version into localStorage. Reports whether the user's changes are safe there. */
  stash(): boolean {
    const write = this.#write!;
    if (write === this.#stashed) return true;
    const key = unsavedPrefix + randomId();
    if (!sharedStorage.set(key, toText({ ...write, replaces: this.#stamps }))) return !write.isChange;
    sharedStorage.set(this.#unsavedKey, "");
    [this.#unsavedKey, this.#stashed] = [key, write];
    return true;
  }

  /** Takes over what a page has left in localStorage. */
  static async unstash(key: string): Promise<void> {
    const write = fromText(sharedStorage.get(key)) as Write;
    const { kind, id } = write.entry;
    const body = write.body ?? (await read([kind, id]).catch(() => []))[1];
    // Two tabs may have left the same entry.
    const isTaken = findUnsaved(kind, id) !== undefined;
    const entry = isTaken ? copyOf(write) : write.entry;
    const item = Object.assign(new Item(kind, entry.id), { entry, body });
    [item.#write, item.#stamps, item.#unsavedKey] = [{ ...write, entry }, isTaken ? [] : write.replaces, key];
    unsaved.add(item);
  }
}

async function read(key: Key): Promise<[Entry | undefined, unknown]> {
  const transaction = (await database()).transaction(["entries", "bodies"]);
  return Promise.all([transaction.objectStore("entries").get(key), transaction.objectStore("bodies").get(key)]);
}

/** A new id that begins like another one. */
export const copyId = (id: string, suffix = randomId()): string => `${id.split("~")[0]}~${suffix}`;

/** A copy is only work if it has something that the original lacks. */
const copyOf = ({ entry, isChange }: Write): Entry => ({ ...entry, id: copyId(entry.id), isWork: isChange });

/** Returns the entry as it is stored, which may be a copy. wholeBody: what a copy needs, even if the write leaves the body as it is. */
async function commit(db: Database, write: Write, wholeBody: unknown): Promise<Entry> {
  const transaction = db.transaction(["entries", "bodies"], "readwrite", { durability: write.isChange ? "strict" : "relaxed" });
  const [entries, bodies] = [transaction.objectStore("entries"), transaction.objectStore("bodies")];
  const store = async (): Promise<Entry> => {
    const { kind, id, stamp } = write.entry;
    const stored = await entries.get([kind, id]);
    const isOwn = stored !== undefined && [stamp, ...write.replaces].includes(stored.stamp);
    const entry = isOwn || !stored ? write.entry : copyOf(write);
    const body = isOwn ? write.body : wholeBody;
    await Promise.all([entries.put(entry), body !== undefined && bodies.put(body, [kind, entry.id])]);
    return entry;
  };
  const [entry] = await Promise.all([store(), transaction.done]).catch((error: unknown) => {
    // A request only learns that its transaction has failed, and not why.
    throw transaction.error ?? error;
  });
  return entry;
}

const isFull = (error: unknown): boolean => error instanceof DOMException && error.name === "QuotaExceededError";

/** Tries once to save all that is unsaved, after any earlier try. */
function saveAll(): Promise<void> {
  const save = async (item: Item): Promise<void> => {
    const db = await database();
    await item.flush(db).catch(async (error: unknown) => {
      if (!isFull(error)) throw error;
      await db.clear("cache");
      await removeSpares(db, 0);
      // Anything else would only take the room again. This tab still has it.
      if (item.entry!.isWork) await item.flush(db);
    });
  };
  return (saving = saving.then(async () => {
    const before = failure;
    let latest = null as typeof failure;
    const workFirst = [...unsaved].sort((a, b) => Number(b.entry!.isWork) - Number(a.entry!.isWork));
    for (const item of workFirst) {
      if (latest === "full" && !item.entry!.isWork) break;
      latest = await save(item).then(
        () => latest,
        (error: unknown) => (isFull(error) ? "full" : "refused"),
      );
    }
    // A browser frees the room of what was deleted only after a while.
    clearTimeout(retry);
    if (latest === "full") retry = setTimeout(() => void saveAll(), retryMillis);
    if ((failure = latest) !== before) notify();
  }));
}

/** keptMax: how many of the newest stay, for each kind. */
async function removeSpares(db: Database, keptMax: number): Promise<void> {
  const transaction = db.transaction(["entries", "bodies"], "readwrite");
  const remove = async (): Promise<void> => {
    // A full storage cannot even record that an entry was deleted.
    const isSpare = (stored: Entry): boolean => !stored.isWork || findUnsaved(stored.kind, stored.id)?.deletes(stored) === true;
    const spares = (await transaction.objectStore("entries").getAll()).filter(isSpare).sort((a, b) => b.savedMillis - a.savedMillis);
    const seen = new Map<Kind, number>();
    for (const { kind, id, savedMillis } of spares) {
      seen.set(kind, (seen.get(kind) ?? 0) + 1);
      if (seen.get(kind)! <= keptMax && savedMillis > Date.now() - spareMillisMax) continue;
      await Promise.all([transaction.objectStore("entries").delete([kind, id]), transaction.objectStore("bodies").delete([kind, id])]);
    }
  };
  await Promise.all([remove(), transaction.done]);
}

/** All entries of a kind, newest first, including those that are no work. Nothing in them has been checked: they may come from a file. */
export async function listEntries<Value>(kind: Kind): Promise<Entry<Value>[]> {
  await started();
  const stored = await database()
    .then((db) => db.getAll("entries", IDBKeyRange.bound([kind], [kind, []])))
    .catch(() => []);
  const own = [...unsaved].flatMap((item) => (item.kind === kind ? [item.entry!] : []));
  const byId = new Map([...stored, ...own].map((entry) => [entry.id, entry]));
  return [...byId.values()].sort((a, b) => b.changedMillis - a.changedMillis) as Entry<Value>[];
}

/** Removes an entry at once and for good. */
export async function erase(kind: Kind, id: string): Promise<void> {
  await saveAll();
  for (const item of unsaved) if (item.kind === kind && item.id === id) unsaved.delete(item);
  const db = await database().catch(() => null);
  await Promise.all([db?.delete("entries", [kind, id]), db?.delete("bodies", [kind, id])]);
  notify();
}

/** Firefox asks the user, so the page waits until there is something to keep. */
async function askToPersist(): Promise<void> {
  if (hasAskedToPersist) return;
  hasAskedToPersist = true;
  // Only pages with https, and those of localhost, have navigator.storage.
  isPersistent = (await navigator.storage?.persist?.().catch(() => false)) ?? false;
  notify();
}

/** Reports whether all of the user's changes are safe. */
function stashAll(): boolean {
  for (const save of beforeLeaving) save();
  return [...unsaved].map((item) => item.stash()).every(Boolean);
}

let start: Promise<void> | null = null;

/** Saves what earlier pages have left unsaved. */
function started(): Promise<void> {
  return (start ??= (async () => {
    const keys = sharedStorage.keys().filter((key) => key.startsWith(unsavedPrefix));
    for (const key of keys) await Item.unstash(key).catch(() => sharedStorage.set(key, ""));
    await saveAll();
    void database()
      .then((db) => removeSpares(db, sparesMax))
      .catch(() => {}); // The next save reports it.
    void navigator.storage?.persisted?.().then((is) => ((isPersistent ||= is), notify()));
  })());
}

/** Is called once, when the page starts. */
export function saveWorkWhenLeaving(): void {
  // The browser then asks the user whether to leave.
  addEventListener("beforeunload", (event) => stashAll() || event.preventDefault());
  // On a phone, a page in the background may end without further notice.
  document.addEventListener("visibilitychange", () => document.hidden && stashAll());
  addEventListener("pagehide", ({ persisted }) => {
    stashAll();
    if (!persisted) return;
    suspendDatabase(new Promise((resolve) => addEventListener("pageshow", resolve, { once: true })));
    void saveAll();
  });
}
