import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { readLessonFile } from "./lessonFile";

/** server/internal/view/lessons has the same test. */
const { text, cases } = JSON.parse(readFileSync("../server/internal/view/lessons/testdata/files.json", "utf8")) as {
  text: string;
  cases: { name: string; file: string; spaces?: number; problem?: string }[];
};

test.each(cases)("$name is read as the server reads it", async ({ file, spaces = 0, problem }) => {
  const read = readLessonFile(new Blob([Buffer.from(file, "base64"), " ".repeat(spaces)]), "a.md");
  if (problem) await expect(read).rejects.toThrow(new RegExp(`^a\\.md .*${problem}`, "i"));
  else await expect(read).resolves.toBe(text);
});
