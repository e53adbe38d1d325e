/** Reads the files of a teacher. server/internal/view/lessons reads them in the same way, and its testdata/files.json tests both. */
import { msg, WordedError } from "../i18n";
import { describeProblem, FileProblem, tooLarge } from "../source/files/fileProblem";
import { readSavedFile } from "../source/files/savedFile";
import { decodeText } from "../source/files/savedText";
import { lessonBytesMax } from "./lesson";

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
