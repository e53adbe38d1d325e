import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { filesToLint, fingerprint, newFiles, sourceFiles } from "./oldFiles";

function code(name: string, lines = 12): string {
  return Array.from({ length: lines }, (_, i) => `export const ${name}${i} = ${i};\n`).join("");
}

const imports = (folder: string): string => code("x", 30).replace(/export const (\w+).*/g, `import { $1 } from "${folder}/$1";`);
const old = imports(".") + code("old");
const list = `src/old.ts ${fingerprint(old).join(" ")}\nsrc/empty.ts\n`;

test.each<[string, Record<string, string>, string[]]>([
  ["an old file is exempt, whatever it contains", { "src/old.ts": code("other") }, []],
  ["a new file is linted", { "src/old.ts": old, "src/new.ts": code("other") }, ["src/new.ts"]],
  ["a copy of an old file that still exists is linted", { "src/old.ts": old, "src/a/old.ts": old }, ["src/a/old.ts"]],
  ["a moved file with other imports is exempt", { "src/a/old.ts": imports("..") + code("old") }, []],
  ["a moved file that is half rewritten is exempt", { "src/a/old.ts": code("old", 5) + code("other") }, []],
  ["a renamed and edited file is exempt", { "src/renamed.ts": code("old", 8) + code("other") }, []],
  ["a file with a few lines of a deleted one is linted", { "src/new.ts": code("old", 5) + code("other") }, ["src/new.ts"]],
  [
    "a file with only the name of a deleted one is linted",
    { "src/a/old.ts": code("other"), "a/empty.ts": "" },
    ["src/a/old.ts", "a/empty.ts"],
  ],
  ["of two successors, only the more similar one is exempt", { "src/a.ts": code("old", 9), "src/b.ts": old }, ["src/a.ts"]],
  ["other line endings do not hide a move", { "src/a/old.ts": old.replaceAll("\n", "\r\n") }, []],
])("%s", (_name, files, expected) => {
  expect(newFiles(list, Object.keys(files), (path) => files[path])).toEqual(expected);
});

test("sources are found without git, and generated files are left out", () => {
  const root = mkdtempSync(join(tmpdir(), "lint-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const sources = ["a.config.mjs", "src/A.svelte", "src/a.css", "src/build/a.ts", "tests/a.spec.ts"];
  for (const path of [...sources, "build/a.js", "node_modules/a/a.js", "src/pb/a_pb.ts", "tests/testdata/a.json", "public/a.png"]) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), "");
  }
  expect(sourceFiles(root).sort()).toEqual(sources);
});

test("the checked-in list exempts the page's old files, and not this one", () => {
  const files = filesToLint();
  expect(files).toContain("tools/lint/oldFiles.test.ts");
  expect(files).not.toContain("vite.config.ts");
});
