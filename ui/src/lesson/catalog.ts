/** The list of lessons, challenges and scenes, as README.md in the lessons' folder has it. */
import { splitMarkdown } from "./markdown";

/** Where the page has the lessons. */
export const lessonsFolder = "lessons/en/";

export interface Catalog {
  readonly chapters: readonly Chapter[];
  readonly challenges: readonly CatalogItem[];
  readonly scenes: readonly CatalogItem[];
}

export interface Chapter {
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
}

export function parseCatalog(source: string): Catalog {
  const sections: { title: string; lessons: CatalogItem[] }[] = [];
  for (const block of splitMarkdown(source)) {
    if (block.kind === "heading" && block.level === 2) sections.push({ title: block.text, lessons: [] });
    if (block.kind !== "item") continue;
    const link = /^\[(.+)\]\((?:\.\/)?([\w%.~-]+)\.md(?:#(\d+))?\)\s*(?:·\s*)?(.*)$/.exec(`${block.text} ${block.body}`.trim());
    if (link) sections[sections.length - 1]?.lessons.push({ name: link[2], title: link[1], note: link[4], step: Number(link[3] ?? 0) });
  }
  const isChallenge = (s: Chapter) => s.lessons.some((l) => l.name.startsWith("challenge-") && l.step === 0);
  const isScenes = (s: Chapter) => s.lessons.some((l) => l.step > 0);
  return {
    chapters: sections.filter((s) => s.lessons.length > 0 && !isChallenge(s) && !isScenes(s)),
    challenges: sections.filter(isChallenge).flatMap((s) => s.lessons),
    scenes: sections.filter(isScenes).flatMap((s) => s.lessons),
  };
}
