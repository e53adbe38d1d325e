/** Reads the files of a teacher. server/internal/view/lessons reads them in the same way, and its testdata/files.json tests both. */
import { msg, WordedError } from "../i18n";
import { describeProblem, FileProblem, tooLarge } from "../source/files/fileProblem";
import { readSavedFile } from "../source/files/savedFile";
import { decodeText } from "../source/files/savedText";
import { includedNames, loadIncluded } from "./includeSteps";
import { lessonBytesMax } from "./lesson";
import { canonicalName, withoutExtension } from "./lessonAddress";
import { withIncluded } from "./writeLesson";

const imageBytesMax = 16 << 20;

/** Rejects with a sentence that names the file and the cause. */
export async function readLessonFile(file: Blob, name: string): Promise<string> {
  try {
    if (file.size > lessonBytesMax) throw tooLarge(lessonBytesMax);
    const { content, problem } = await readSavedFile(file, ["unknown", "run", "backup"]);
    if (problem) throw new FileProblem(problem);
    if (content.length > 4 * lessonBytesMax) throw tooLarge(lessonBytesMax);
    const text = decode(content).replace(/\r\n?/g, "\n");
    if (new Blob([text]).size > lessonBytesMax) throw tooLarge(lessonBytesMax);
    if (text.includes("\0")) throw new FileProblem(msg("{file} has a zero byte, so it is damaged or mixes encodings: save it as UTF-8."));
    return text;
  } catch (error) {
    if (!(error instanceof FileProblem)) throw error;
    throw new WordedError(() => describeProblem(name, error.problem));
  }
}

/**
 * Reads the first of some files that none of the others includes, and all that it includes: from these files, or else with `read`. The
 * file in the result needs no other, so a class can be given it.
 */
export async function readLessonFiles(
  files: readonly File[],
  read: Parameters<typeof loadIncluded>[1],
): Promise<{ file: File; text: string }> {
  const all = await Promise.all(
    files.map(async (file) => ({
      file,
      name: canonicalName(withoutExtension(file.name)),
      text: await readLessonFile(file, file.name).catch((error: Error) => error),
    })),
  );
  const included = all.flatMap(({ text }) => (text instanceof Error ? [] : includedNames(text)));
  const { file, text } = all.find(({ name }) => !included.includes(name)) ?? all[0];
  if (text instanceof Error) throw text;
  await loadIncluded(text, async (name) => {
    const given = all.find((other) => other.name === name)?.text;
    return given === undefined ? read(name) : given instanceof Error ? given.message : { text: given };
  });
  const whole = withIncluded(text);
  return { text, file: whole === text ? file : new File([whole], file.name) };
}

function decode(content: Uint8Array): string {
  try {
    return decodeText(content);
  } catch (error) {
    // Only UTF-16 and UTF-32 have zeros.
    if (content.includes(0)) throw error;
    const [readable] = new TextDecoder().decode(content).split("\ufffd");
    const line = readable.split(/\r\n?|\n/).length;
    throw new FileProblem(msg("{file} has an encoding such as Windows-1252, as line {line} is not UTF-8: save it as UTF-8.", { line }));
  }
}

/** Returns addresses for the images among some files, by their names in lower case. The page's policy allows data: images, but not blob:. */
export async function readImages(files: readonly File[]): Promise<Map<string, string>> {
  const images = new Map<string, string>();
  for (const file of files.filter(({ type, size }) => type.startsWith("image/") && size <= imageBytesMax)) {
    const reader = new FileReader();
    await new Promise((resolve) => {
      reader.onloadend = resolve;
      reader.readAsDataURL(file);
    });
    if (typeof reader.result === "string") images.set(file.name.normalize().toLowerCase(), reader.result);
  }
  return images;
}
