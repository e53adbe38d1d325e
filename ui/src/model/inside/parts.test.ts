import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { storeParts } from "../../lesson/lesson";
import { partDescriptions, partNames } from "./parts";

const read = (path: string): string => readFileSync(`../${path}`, "utf8");

test.each(partNames)("the functions that %s names are in its files, and the manual has all its names", (part) => {
  const { here, files, first, today } = partDescriptions[part];
  const source = files.map(read).join("\n");
  for (const [type, name] of here.map((full) => full.split(".")))
    expect(source).toMatch(new RegExp(`^func \\(\\w+ \\*${type}\\) ${name}\\(`, "m"));
  const manual = read("docs/inside.md");
  expect([...here, ...first, ...today].filter((name) => !manual.includes(`\`${name}\``))).toEqual([]);
  expect(storeParts).toContain(part === "held" ? "network" : part);
});
