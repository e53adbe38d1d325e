/** The names of lessons, and where the links and images in a lesson lead. */

/** Where the page has the lessons. */
export const lessonsFolder = "lessons/en/";

const extension = /\.(md|markdown)$/i;

/** macOS saves "ü" as two characters, and keyboards type it as one. */
const encode = (part: string): string => encodeURIComponent(part.normalize().replace(/\p{Surrogate}/gu, "\ufffd"));

/** Text that is not valid percent-encoding, such as "100%", means itself. */
export function decodeName(name: string): string {
  try {
    return decodeURIComponent(name).normalize();
  } catch {
    return name.normalize();
  }
}

export const withoutExtension = (fileName: string): string => fileName.replace(extension, "");

/** The one spelling of a name that can be encoded in several ways. */
export const canonicalName = (name: string): string => encode(decodeName(name));

/** The listed name that a link means, although it has been given spaces, another case or punctuation on its way; otherwise its own. */
export function meantName(name: string, listed: readonly string[]): string {
  const letters = (text: string): string =>
    decodeName(decodeName(text))
      .toLowerCase()
      .replace(/[?&]\w+=.*|\.md\b|[^\p{L}\p{N}]/gu, "");
  const own = canonicalName(name);
  const alike = listed.filter((other) => letters(other) === letters(own));
  return own && alike.length === 1 ? alike[0] : own;
}

/** The path of a link's target within the lessons' folder; null if it is elsewhere. */
function pathInFolder(href: string): string[] | null {
  if (/^([a-z][a-z\d+.-]*:|\/)/i.test(href)) return null;
  const written = href.replace(/[?#].*/s, "").split(/\/|%5C/i);
  const parts = written.map(decodeName).filter((part) => part !== "." && part !== "");
  return parts.length === 0 || parts.some((part) => part.startsWith(".") || /[/\\]/.test(part)) ? null : parts;
}

/** The lesson that a link such as 05-tie.md#2 names. step: from 1; 0 if the link has none. */
export function linkedLesson(href: string): { name: string; step: number } | null {
  const path = pathInFolder(href);
  if (path?.length !== 1 || !extension.test(path[0])) return null;
  return { name: encode(withoutExtension(path[0])), step: Number(/#(\d{1,3})$/.exec(href)?.[1] ?? 0) };
}

/** Where a link leads; "" if it has to stay text. Only what is listed here is followed. */
export function linkAddress(href: string): string {
  if (/^(https?:\/\/|mailto:|#(learn|rules)(\/|$)|#(run|lesson)=)/i.test(href)) return href;
  const lesson = linkedLesson(href);
  if (!lesson) return "";
  return /^readme$/i.test(lesson.name) ? "#learn" : `#learn/${lesson.name}${lesson.step > 1 ? `/${lesson.step}` : ""}`;
}

/**
 * Where an image is; "" if the page cannot show it. The page loads nothing from other sites. dropped: the addresses of the images that
 * came with the lesson's file, by their names in lower case.
 */
export function imageAddress(src: string, dropped?: ReadonlyMap<string, string>): string {
  if (/^data:image\/(png|jpeg|gif|webp);base64,/i.test(src)) return src;
  const path = pathInFolder(src);
  if (!path) return "";
  return dropped?.get(path.at(-1)!.toLowerCase()) ?? lessonsFolder + path.map(encode).join("/");
}
