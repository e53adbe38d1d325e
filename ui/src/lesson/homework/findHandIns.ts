/** Finds the links of hand-ins and solutions in what a teacher has collected, and says where each one comes from. */
import { msg, type Message } from "../../i18n";
import { isClutter } from "../../source/files/archiveEntries";
import { isWorkText } from "../../source/files/savedFile";
import { hashText } from "../hashText";
import { unpackText } from "../lessonLink";
import { readTexts, type FoundText } from "./readTexts";

/** One link, or a file without any. It is saved as it is. */
export interface Received {
  /** It is the same if the teacher drops it again. */
  readonly id: string;
  readonly path: string;
  /** What the name of its folder or file, or the rest of its line, says about the sender; "" if nothing does. */
  readonly sender: string;
  /** The same for all that one sender has handed in; "" if that is not known. */
  readonly senderId: string;
  /** The hash of an address; "" for a file without one. */
  readonly link: string;
  readonly problem?: Message;
}

const senderLengthMax = 100;
/** Of a file. */
const linksMax = 5000;
/** Of a file that a single student has sent. */
const ownLinksMax = 100;
const unpackedBytesMax = 4 << 20;

/** Mail programs escape a link, wrap it, and quote its lines. What follows the end of a packed text does no harm. */
const linkPattern = /(?:#|%(?:25)?23)(handin|solution)(?:=|%(?:25)?3D)([\w—-]*)(?=((?:[ \t]*\r?\n[> \t]*[\w—-]+)*))/gi;
const linkStart = /(?:#|23)(?:handin|solution)/i;
const anyAddress = /\S*(?:https?:\/\/|#\w+=)[^\s,;"]*/g;
/** Moodle's "Ada Lovelace_1234_assignsubmission_file", and Canvas's "lovelaceada_LATE_1234_5678_name.txt". */
const account = /(?:^|\/)([^/]+?)_(?:LATE_)?(\d+)_(?:assignsubmission|\d+_|(?:text|link)\.html)/;
/** A table has the hand-ins of many. */
const isTable = (path: string): boolean => /\.(csv|tsv|xlsx|ods)$/i.test(path);
const folderOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf("/")));

function restOfLine(text: string, at: number): string {
  const from = text.lastIndexOf("\n", at) + 1;
  const end = text.indexOf("\n", at);
  const cells = text.slice(from, end < 0 ? undefined : end).split(/[\t,;]/);
  const words = cells.map((cell) =>
    cell
      .slice(0, 4 * senderLengthMax)
      .replace(anyAddress, "")
      .replace(/^[\s">']+|[\s":<]+$/g, ""),
  );
  return words.filter(Boolean).join(", ").slice(0, senderLengthMax);
}

/** owner: whose folder or file it is. */
async function findInText(found: FoundText, owner: Pick<Received, "sender" | "senderId"> | null): Promise<Received[]> {
  const { path } = found;
  const text = "text" in found ? found.text : "";
  const links: (Received & { readonly content: string; readonly start: string; readonly isWhole: boolean })[] = [];
  const limit = owner ? ownLinksMax : linksMax;
  if (text.split(linkStart, limit + 2).length > limit + 1) {
    return findInText({ path, problem: msg("{file} has more than the limit of {limit} links.", { limit }) }, owner);
  }
  for (const { 1: word, 2: first, 3: wrapped, index } of text.matchAll(linkPattern)) {
    const start = `#${word.toLowerCase()}=${first}`.replaceAll("—", "--");
    const link = start + wrapped.replace(/[\s>]/g, "").replaceAll("—", "--");
    const unpacked = await unpackText(link, unpackedBytesMax).catch(() => null);
    const content = hashText(unpacked ?? start);
    const line = restOfLine(text, index);
    const from = owner ?? { sender: line, senderId: line && `${path}\n${line}` };
    links.push({
      id: hashText(owner?.senderId ?? (line || path)) + content,
      path,
      ...from,
      link,
      content,
      start,
      isWhole: unpacked !== null,
    });
  }
  if (links.length === 0) {
    const problem = "problem" in found ? found.problem : msg("{file} has no hand-in.");
    return [{ id: hashText(path), path, sender: "", senderId: "", ...owner, link: "", problem }];
  }
  // A document has a link once more as a target, and may show only its beginning.
  const isRepeat = ({ isWhole, start, sender, content }: (typeof links)[number]): boolean =>
    isWhole
      ? !sender && links.some((other) => other.content === content && other.sender)
      : links.some((other) => other.isWhole && other.start.startsWith(start) && (other.sender === sender || !sender));
  return links.filter((link) => !isRepeat(link)).map(({ id, sender, senderId, link }) => ({ id, path, sender, senderId, link }));
}

function searchable(found: FoundText): FoundText {
  if (!("text" in found)) return found;
  // A teacher's work has the links of their gradings.
  if (isWorkText(found.text))
    return { path: found.path, problem: msg("{file} is saved work, not a hand-in. If it is yours, drop it on the page by itself.") };
  // Whatever else was dropped may be large.
  return linkStart.test(found.text) ? found : { ...found, text: "" };
}

/** onFile is called after each file, also those in a zip file. */
export async function findHandIns(files: readonly File[], onFile: () => void = () => {}): Promise<Received[]> {
  const texts: FoundText[] = [];
  for (const file of files.filter(({ name }) => !isClutter.test(name))) {
    for await (const found of readTexts(file.name, file)) {
      texts.push(searchable(found));
      onFile();
    }
  }
  // A folder is a student's unless it has all the files, or other folders.
  const folders = [...new Set(texts.map(({ path }) => folderOf(path)))];
  const isStudents = (folder: string): boolean =>
    folder !== "" && folders.length > 1 && !folders.some((other) => other.startsWith(`${folder}/`));
  const ownerOf = (path: string): Pick<Received, "sender" | "senderId"> | null => {
    const [, name, number] = account.exec(path) ?? [];
    const folder = folderOf(path);
    const own = folder.slice(folder.lastIndexOf("/") + 1);
    if (isTable(path)) return null;
    return name ? { sender: name, senderId: `${name} ${number}` } : isStudents(folder) ? { sender: own, senderId: folder } : null;
  };
  const received = new Map<string, Received>();
  for (const found of texts) {
    const { path } = found;
    const unreadable = (): Promise<Received[]> => findInText({ path, problem: msg("{file} could not be read.") }, ownerOf(path));
    for (const each of await findInText(found, ownerOf(path)).catch(unreadable)) received.set(each.id, each);
  }
  return [...received.values()];
}
