/** The list of lessons, challenges and scenes, as README.md in the lessons' folder has it. */
import { translateListed } from "../i18n";
import { linkedLesson } from "./lessonAddress";
import { visibleLines } from "./markdown";
import { parseBlocks, plainText, type RichElement, type RichNode } from "./richText";
import type { LessonText } from "./translation";

export { lessonsFolder } from "./lessonAddress";

export interface Catalog {
  readonly chapters: readonly Chapter[];
  readonly challenges: readonly CatalogItem[];
  readonly scenes: readonly CatalogItem[];
  /** Why `raftplay serve` could not read the teacher's own list, in a sentence; "" if it could. */
  readonly problem: string;
}

interface Chapter {
  readonly title: string;
  readonly lessons: readonly CatalogItem[];
}

export interface CatalogItem {
  /** The name of the lesson's file as it stands in a URL, without .md. */
  readonly name: string;
  readonly title: string;
  /** Of a lesson: how long it takes. Of a scene: what happens. */
  readonly note: string;
  /** Of a scene: the step that it opens with, from 1; otherwise 0. */
  readonly step: number;
  /** Of a scene that has its key moment in a later step: that step. */
  readonly lastStep?: number;
}

/** The lecture and its homework are listed for teachers. They have no numbers, and the course does not lead to them. */
export const isInCourse = ({ name }: CatalogItem): boolean => name !== "lecture" && name !== "lecture-homework";

export function parseCatalog(source: string): Catalog {
  const sections: { title: string; lessons: CatalogItem[] }[] = [];
  for (const { tag, children } of elements(parseBlocks(visibleLines(source).join("\n")))) {
    if (tag === "h2") sections.push({ title: plainText(children), lessons: [] });
    if (tag !== "li") continue;
    const [link] = elements(children).filter((element) => element.tag === "a");
    const lesson = link && linkedLesson(link.attributes.href ?? "");
    const [title, line] = [plainText(link?.children ?? []), plainText(children.filter((child) => typeof child === "string" || !/^[ou]l$/.test(child.tag)))];
    const lastStep = Number(/^to step (\d{1,3})$/i.exec(link?.attributes.title?.trim() ?? "")?.[1]) || undefined;
    if (lesson && line.startsWith(title)) sections.at(-1)?.lessons.push({ ...lesson, lastStep, title, note: line.slice(title.length).replace(/^\s*·/, "").trim() });
  }
  const all = sections.flatMap((s) => s.lessons).filter((l) => l.step === 0);
  // A teacher's chapter may have challenges among its lessons, or repeat those of the course.
  const isChallenge = (s: Chapter) => s.lessons.every((l) => l.name.startsWith("challenge-") && isFirstListing(l, all));
  const isScenes = (s: Chapter) => s.lessons.some((l) => l.step > 0);
  return {
    chapters: sections.filter((s) => s.lessons.length > 0 && !isChallenge(s) && !isScenes(s)),
    challenges: sections.filter(isChallenge).flatMap((s) => s.lessons),
    scenes: sections.filter(isScenes).flatMap((s) => s.lessons),
    problem: /<!-- problem: (.*) -->\s*$/.exec(source)?.[1] ?? "",
  };
}

const isFirstListing = (item: CatalogItem, all: readonly CatalogItem[]): boolean => all.find(({ name }) => name === item.name) === item;

/** The lessons in the order of their numbers. What a later chapter lists again keeps the number that it has. */
export function numberedLessons({ chapters, challenges }: Catalog): CatalogItem[] {
  const listed = chapters.flatMap(({ lessons }) => lessons);
  const all = [...challenges, ...listed];
  return listed.filter((item) => isFirstListing(item, all));
}

/** The list with other texts. The function also gets what the text belongs to. */
function mapTexts(list: Catalog, change: (text: string, kind: string) => string): Catalog {
  const items = (all: readonly CatalogItem[]) => all.map((item) => ({ ...item, title: change(item.title, `the title of ${item.name}`), note: item.note && change(item.note, "a note") }));
  const chapters = list.chapters.map(({ title, lessons }) => ({ title: change(title, "a chapter"), lessons: items(lessons) }));
  return { ...list, chapters, challenges: items(list.challenges), scenes: items(list.scenes) };
}

export function listedTexts(list: Catalog): LessonText[] {
  const texts: LessonText[] = [];
  mapTexts(list, (text, kind) => (texts.push({ kind, text }), text));
  return texts;
}

export const translateCatalog = (list: Catalog): Catalog => mapTexts(list, translateListed);

/** All elements of a tree, in the order of the text. */
function elements(nodes: readonly RichNode[]): RichElement[] {
  return nodes.flatMap((node) => (typeof node === "string" ? [] : [node, ...elements(node.children)]));
}
