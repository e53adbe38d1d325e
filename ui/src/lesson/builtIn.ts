import { hashText } from "./hashText";

/** See vite.config.ts. */
declare const COURSE_HASHES: readonly string[];

/** Reports whether the text of a lesson's file is one of the course. The page need not check those. */
export function isBuiltIn(source: string): boolean {
  return COURSE_HASHES.includes(hashText(source));
}
