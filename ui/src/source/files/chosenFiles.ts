/** Turns folders into files whose names are paths, such as bundle/dir/m1.log, in the order in which the command line reads them. */

const named = (file: File, name: string): File => new File([file], name, { type: file.type });

/** Compares paths part by part. */
const inOrder = (files: File[]): File[] =>
  files
    .map((file) => ({ file, key: file.name.replaceAll("/", "\0") }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ file }) => file);

/** For the files of an input with the attribute webkitdirectory. */
export const filesOfChosenFolder = (files: Iterable<File>): File[] =>
  inOrder([...files].map((file) => named(file, file.webkitRelativePath)));

/** What was dropped. The browser gives it only during the event. */
export interface Dropped {
  readonly file: File | null;
  readonly entry: FileSystemEntry | null;
}

export async function droppedFiles(dropped: readonly Dropped[]): Promise<File[]> {
  const each = dropped.map(async ({ file, entry }) => (entry?.isDirectory ? inOrder(await filesBelow(entry)) : file ? [file] : []));
  return (await Promise.all(each)).flat();
}

async function filesBelow(entry: FileSystemEntry): Promise<File[]> {
  const path = entry.fullPath.slice(1);
  try {
    if (entry.isFile) return [named(await new Promise<File>((entry as FileSystemFileEntry).file.bind(entry)), path)];
    const reader = (entry as FileSystemDirectoryEntry).createReader();
    const found: File[][] = [];
    for (;;) {
      // Each call gives only some of the entries.
      const some = await new Promise<FileSystemEntry[]>(reader.readEntries.bind(reader));
      if (some.length === 0) return found.flat();
      found.push(...(await Promise.all(some.map(filesBelow))));
    }
  } catch {
    // It is reported with the other files in which nothing was found.
    return [new File([], path)];
  }
}

/** Notepad adds .txt. */
export const isLessonFile = ({ name }: File): boolean => /\.(md|markdown)(\.txt)?$/i.test(name);

/** Returns the files of a lesson without their folder, or null if they are something else, such as a bundle of logs with a README.md. */
export function asLesson(files: readonly File[]): File[] | null {
  const isForeign = (file: File): boolean =>
    !isLessonFile(file) &&
    !file.type.startsWith("image/") &&
    (file.name.includes("/") ? !/\/(\.|Thumbs\.db$|desktop\.ini$)/.test(file.name) : /\.(log|gz|tgz|tar|zip)\b/i.test(file.name));
  if (!files.some(isLessonFile) || files.some(isForeign)) return null;
  return files.map((file) => (file.name.includes("/") ? named(file, file.name.replace(/.*\//s, "")) : file));
}

export const pastedName = "pasted";

/** The last line of what was pasted is complete, also without a line end. */
export const pastedFile = (text: string): File => new File([text, text.endsWith("\n") ? "" : "\n"], pastedName);
