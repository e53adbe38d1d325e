/** The files that the user has opened, so that their address leads to them again. They stay in this browser, for about a day. */
import { t } from "../../i18n";
import { createStore, delMany, get, keys, set } from "idb-keyval";

const keptMax = 10;
const keptMillisMax = 24 * 3600_000;
/** Larger files are only known until the page is reloaded. */
const keptBytesMax = 64 << 20;

const known = new Map<string, readonly File[]>();
const store = (): ReturnType<typeof createStore> => createStore("raftplay files", "files");
/** An id begins with the time, so ids sort by age. */
const idAt = (millis: number): string => Math.floor(millis / 1000).toString(36);

/** Returns the files' id. */
export function addFiles(files: readonly File[], id = idAt(Date.now()) + Math.random().toString(36).slice(2, 6)): string {
  known.set(id, files);
  for (const old of [...known.keys()].slice(0, -keptMax)) known.delete(old);
  return id;
}

/** Resolves with undefined if the browser does not have them. */
export async function findFiles(id: string): Promise<readonly File[] | undefined> {
  try {
    return known.get(id) ?? (await get<File[]>(id, store()));
  } catch {
    return undefined;
  }
}

/** The newest come first. */
export async function allKeptFiles(): Promise<File[]> {
  const stored = await keys<string>(store()).catch(() => []);
  const ids = [...new Set([...stored, ...known.keys()])].sort().reverse();
  return (await Promise.all(ids.map(findFiles))).flatMap((files) => files ?? []);
}

/** Stores files for a reload if the browser allows it, and deletes old ones. */
export async function keepFiles(id = ""): Promise<void> {
  try {
    const files = known.get(id);
    if (files && files.reduce((sum, file) => sum + file.size, 0) <= keptBytesMax) await set(id, files, store());
    const all = await keys<string>(store());
    const oldest = idAt(Date.now() - keptMillisMax);
    const old = all.filter((key, at) => key !== id && (key < oldest || at < all.length - keptMax));
    await delMany(old, store());
  } catch {
    // After a reload, the page asks for them again.
  }
}

export const filesGone = (): string =>
  t("That address is for a file that this browser does not have. Drop the file on the page, or choose it under “Explain logs”.");
