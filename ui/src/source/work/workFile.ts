/** A file with some or all of a user's work, which any browser can add to its own. docs/decisions/your-work.md has its format. */
import { loadProgress, readProgress, saveProgress, type Progress } from "../lessonProgress";
import { kinds, type Entry } from "./database";
import { copyId, Item, listEntries } from "./work";
import { fromText, toText } from "./workText";

const format = "raftplay work";
const version = 1;

interface FileEntry extends Pick<Entry<object>, "kind" | "id" | "value" | "changedMillis"> {
  readonly body?: unknown;
}

interface WorkFile {
  readonly version: number;
  readonly work: readonly FileEntry[];
  readonly lessons?: Partial<Progress>;
}

export function writeWorkFile(items: readonly Item[], lessons?: Progress): string {
  const work = items.map(({ kind, id, entry, body }): FileEntry => ({
    kind,
    id,
    value: entry!.value as object,
    changedMillis: entry!.changedMillis,
    body,
  }));
  return toText({ format, version, work, lessons });
}

export async function allWork(): Promise<Item[]> {
  const entries = (await Promise.all(kinds.map((kind) => listEntries(kind)))).flat().filter(({ isWork }) => isWork);
  return (await Promise.all(entries.map(({ kind, id }) => Item.open(kind, id)))).filter((item) => item !== null);
}

export type WorkFileProblem = "damaged" | "newer";

export interface Restored {
  /** The entries of the file as this browser now has them, whether or not they are new. */
  readonly items: readonly Item[];
  readonly added: number;
}

/** Adds the work in a file. It replaces nothing: of an entry that has changed since, there are then both versions. */
export async function restoreWorkFile(text: string): Promise<Restored | WorkFileProblem> {
  const file = parse(text);
  if (typeof file === "string") return file;
  const { work, lessons } = file;
  if (lessons) saveProgress(loadProgress(), { ...readProgress(lessons), at: loadProgress().at ?? readProgress(lessons).at });
  const items: Item[] = [];
  const saved: Promise<boolean>[] = [];
  for (const { kind, id, value, body, changedMillis } of work) {
    const own = await Item.open(kind, id);
    const isOther = own !== null && own.entry!.changedMillis !== changedMillis;
    const freeId = isOther ? copyId(id, changedMillis.toString(36)) : id;
    const item = (isOther ? await Item.open(kind, freeId) : own) ?? new Item(kind, freeId);
    if (!item.entry)
      saved.push(item.put({ value: kind === "run" ? { ...value, isFromFile: true } : value, isWork: true, changedMillis }, body));
    else if (!item.entry.isWork) saved.push(item.setDeleted(false));
    items.push(item);
  }
  await Promise.all(saved);
  return { items, added: saved.length };
}

function parse(text: string): WorkFile | WorkFileProblem {
  try {
    const file = fromText(text) as WorkFile;
    if (file.version > version) return "newer";
    const isEntry = ({ kind, id, value, changedMillis }: FileEntry): boolean =>
      kinds.includes(kind) && typeof id === "string" && typeof value === "object" && value !== null && Number.isSafeInteger(changedMillis);
    return file.work.every(isEntry) ? file : "damaged";
  } catch {
    return "damaged";
  }
}
