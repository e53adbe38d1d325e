/** Gets the text out of what a teacher has collected: plain files, web pages, mails, documents, spreadsheets, and zip files of them. */
import { BlobReader, configure, Uint8ArrayWriter, ZipReader, type FileEntry } from "@zip.js/zip.js/lib/zip-core-custom.js";
import PostalMime from "postal-mime";
import { msg, type Message } from "../../i18n";
import { isClutter, packingOf } from "../../source/files/archiveEntries";
import { damaged, headBytes, tooLarge } from "../../source/files/fileProblem";
import { decode, encodingOf, isBinary, unreadableProblem } from "../../source/files/savedText";

/** Of one file, and of all that one zip file inside another unpacks to. */
const bytesMax = 32 << 20;
const filesMax = 20_000;
const depthMax = 3;

/** A row of a table is a line, with tabs between its cells. The path of a file in a zip file lacks the outermost one's name. */
export type FoundText = { readonly path: string } & ({ readonly text: string } | { readonly problem: Message });

configure({ useWebWorkers: false });

const bytesOf = async (file: Blob): Promise<Uint8Array> => new Uint8Array(await file.arrayBuffer());
const textOf = (bytes: Uint8Array): string => decode(bytes, encodingOf(bytes.subarray(0, headBytes)), false);

/** The elements of HTML, Office Open XML and OpenDocument that end a cell, a row, and a line. */
const cells = ["td", "th", "c", "tc", "table-cell"];
const rows = ["tr", "row", "table-row"];
const lines = ["p", "div", "br", "li", "Relationship"];

/** The text of markup, with the targets of its links. shared: the strings that the cells of an Excel sheet refer to by number. */
function markupText(node: Node, shared: readonly string[]): string {
  if (!(node instanceof Element)) return node.nodeType === Node.TEXT_NODE ? node.nodeValue! : "";
  const { localName: name } = node;
  const isShared = name === "c" && node.getAttribute("t") === "s";
  const inner = isShared
    ? (shared[Number(node.textContent)] ?? "")
    : [...node.childNodes].map((child) => markupText(child, shared)).join("");
  const target = ["href", "xlink:href", "Target", "location", "w:anchor"].map((attribute) => node.getAttribute(attribute)).find(Boolean);
  // Office stores what follows the # of an address apart from it.
  const text = target ? `${inner} ${target.includes("#") ? "" : "#"}${target} ` : inner;
  if (rows.includes(name)) return `${text.replaceAll("\n", "")}\n`;
  return cells.includes(name) ? `${text.replace(/\s+/g, " ")}\t` : lines.includes(name) ? `${text}\n` : text;
}

const parse = (text: string, type: DOMParserSupportedType): Element => new DOMParser().parseFromString(text, type).documentElement;
const unpack = (entry: FileEntry): Promise<Uint8Array<ArrayBuffer>> => entry.getData(new Uint8ArrayWriter());

async function documentText(entries: readonly FileEntry[]): Promise<string> {
  const parts = entries.filter(({ filename }) =>
    /^(content\.xml|word\/document\.xml|xl\/worksheets\/.*\.xml|.*\/_rels\/.*\.rels)$/.test(filename),
  );
  const read = async (entry: FileEntry): Promise<Element> => parse(textOf(await unpack(entry)), "application/xml");
  const strings = entries.find(({ filename }) => filename === "xl/sharedStrings.xml");
  const shared = strings ? [...(await read(strings)).children].map(({ textContent }) => textContent) : [];
  return (await Promise.all(parts.map(read))).map((part) => markupText(part, shared)).join("\n");
}

async function* readZip(path: string, zip: Blob, depth: number): AsyncGenerator<FoundText> {
  const all = await new ZipReader(new BlobReader(zip)).getEntries();
  const entries = all.filter((entry): entry is FileEntry => !entry.directory && !isClutter.test(entry.filename));
  const isDocument = entries.some(({ filename }) => filename === "[Content_Types].xml" || filename === "mimetype");
  const bytes = entries.reduce((sum, { uncompressedSize }) => sum + uncompressedSize, 0);
  if (entries.length === 0) yield { path, text: "" };
  else if (entries.length > filesMax) yield { path, problem: msg("{file} has more than the limit of {limit} files.", { limit: filesMax }) };
  else if ((isDocument || depth > 0) && bytes > bytesMax) yield { path, problem: tooLarge(bytesMax).problem };
  else if (isDocument) yield { path, text: await documentText(entries) };
  else {
    for (const entry of entries) {
      const inner = depth === 0 ? entry.filename : `${path}/${entry.filename}`;
      const content = entry.uncompressedSize > bytesMax || entry.encrypted ? null : await unpack(entry).catch(() => null);
      if (content) yield* readTexts(inner, new Blob([content]), depth + 1);
      else if (entry.encrypted) yield { path: inner, problem: msg("{file} is a zip file with a password: unpack it first.") };
      else yield { path: inner, problem: (entry.uncompressedSize > bytesMax ? tooLarge(bytesMax) : damaged("zip")).problem };
    }
  }
}

/** The text of a mail and of its attachments. A signature's logo gets no row of its own. */
async function mailText(path: string, file: Blob, depth: number): Promise<string> {
  const { text, html, attachments } = await PostalMime.parse(await file.arrayBuffer());
  const texts = [text ?? "", html ? markupText(parse(html, "text/html"), []) : ""];
  for (const { filename, content } of attachments) {
    for await (const found of readTexts(`${path}/${filename}`, new Blob([content as BlobPart]), depth + 1)) {
      if ("text" in found) texts.push(found.text);
    }
  }
  return texts.join("\n\n");
}

/** Yields something for each file, and never rejects. depth: how many zip files and mails it is in. */
export async function* readTexts(path: string, file: Blob, depth = 0): AsyncGenerator<FoundText> {
  let isZip = false;
  try {
    const head = await bytesOf(file.slice(0, headBytes));
    isZip = packingOf(head) === "zip" && depth < depthMax;
    if (isZip) return yield* readZip(path, file, depth);
    const isUnknown = isBinary(head) || textOf(head).startsWith("%PDF");
    const problem =
      unreadableProblem(head) ?? (isUnknown ? msg("{file} is no text, zip file, or document such as .xlsx, .ods or .docx.") : null);
    if (problem || file.size > bytesMax) return yield { path, problem: problem ?? tooLarge(bytesMax).problem };
    if (/\.eml$/i.test(path) && depth < depthMax) return yield { path, text: await mailText(path, file, depth) };
    const text = textOf(await bytesOf(file));
    yield { path, text: /\.html?$/i.test(path) ? markupText(parse(text, "text/html"), []) : text };
  } catch {
    yield { path, problem: isZip ? damaged("zip").problem : msg("{file} could not be read.") };
  }
}
