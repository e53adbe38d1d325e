import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { analyze } from "../../../tools/testing/analyzer";
import { writeLogs } from "./logText";

const written = readFileSync(new URL("../../../../internal/givenlogs/logtext/testdata/written.txt", import.meta.url), "utf8");

test.each(written.trim().split("\n"))("%s is written as in Go", (line) => {
  const text = line.replaceAll("; ", "\n");
  expect(writeLogs(analyze(text).servers)).toBe(text);
});
