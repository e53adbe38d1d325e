/** A file with some or all of a user's work, which any browser can add to its own. docs/decisions/your-work.md has its format. */
import { loadProgress, readProgress, saveProgress, type Progress } from "../lessonProgress";
import { kinds, type Entry } from "./database";
import { copyId, Item, listEntries } from "./work";
import { fromText, toText } from "./workText";

const format = "raftplay work";
const version = 1;

interface FileEntry extends Pick<Entry<object>, "kind" | "id" | "value" | "changedMillis" | "stamp"> {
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
    stamp: entry!.stamp,
    body,
  }));
  return toText({ format, version, work, lessons });
}

const allEntries = async (): Promise<Entry[]> => (await Promise.all(kinds.map((kind) => listEntries(kind)))).flat();

export async function allWork(): Promise<Item[]> {
  const entries = (await allEntries()).filter(({ isWork }) => isWork);
  return (await Promise.all(entries.map(({ kind, id }) => Item.open(kind, id)))).filter((item) => item !== null);
}

export type WorkFileProblem = "damaged" | "newer";

export interface Restored {
  /** The entries of the file as this browser now has them, whether or not they are new. */
  readonly entries: readonly Entry[];
  /** Finished lessons count, too. */
  readonly added: number;
  /** This browser had another version of some entry. */
  readonly hasOtherVersion: boolean;
}

/** Adds the work in a file. It replaces nothing: of an entry that has changed since, there are then both versions. */
export async function restoreWorkFile(text: string): Promise<Restored | WorkFileProblem> {
  const file = parse(text);
  if (typeof file === "string") return file;
  const { work, lessons } = file;
  const [before, given] = [loadProgress(), readProgress(lessons ?? {})];
  const { finished } = lessons ? saveProgress(before, { ...given, at: before.at ?? given.at }) : before;
  const own = await allEntries();
  const saved: Promise<boolean>[] = [];
  let hasOtherVersion = false;
  const entries = work.map(({ kind, id, value, body, changedMillis, stamp }): Entry => {
    const same = own.find((entry) => entry.isWork && entry.kind === kind && entry.stamp === stamp);
    if (same) return same;
    const other = own.find((entry) => entry.kind === kind && entry.id === id);
    hasOtherVersion ||= other?.isWork === true;
    const item = new Item(kind, other ? copyId(id) : id);
    saved.push(item.put({ value: kind === "run" ? { ...value, isFromFile: true } : value, isWork: true, changedMillis, stamp }, body));
    own.push(item.entry!);
    return item.entry!;
  });
  await Promise.all(saved);
  return { entries, added: saved.length + finished.length - before.finished.length, hasOtherVersion };
}

function parse(text: string): WorkFile | WorkFileProblem {
  try {
    const file = fromText(text) as WorkFile;
    if (file.version > version) return "newer";
    const isEntry = ({ kind, id, value, changedMillis, stamp }: FileEntry): boolean =>
      kinds.includes(kind) &&
      typeof id === "string" &&
      typeof stamp === "string" &&
      typeof value === "object" &&
      value !== null &&
      Number.isSafeInteger(changedMillis);
    return file.work.every(isEntry) ? file : "damaged";
  } catch {
    return "damaged";
  }
}
