/**
 * Decides which files the linters check: all but those of commit 7426f54a, wherever they are now. It works without git. oldFiles.txt has
 * a line for each old file, with its path and its fingerprint, by which it is recognized after a move.
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join, posix } from "node:path";

/** Folders whose files nobody writes by hand, or whose form matters: lessons have a syntax of their own. */
const skippedFolders =
  /^(build|test-results|playwright-report|src\/pb|public\/finds|public\/lessons)$|(^|\/)(node_modules|testdata|\.[^/]+)$/;
const lintedFiles = /\.([cm]?[jt]s|svelte|css|html|json|webmanifest|md|ya?ml)$/;
const fingerprintLinesMax = 12;

/** Ignores imports, which a move changes, and short lines, which many files have. */
function lineHashes(text: string): Set<string> {
  const lines = text.split("\n").map((line) => line.trim());
  const distinctive = lines.filter((line) => line.length >= 20 && !/^import |\bfrom "/.test(line));
  return new Set(distinctive.map((line) => createHash("sha256").update(line).digest("hex").slice(0, 6)));
}

/** The hashes of a sample of the lines. */
export function fingerprint(text: string): string[] {
  return [...lineHashes(text)].sort().slice(0, fingerprintLinesMax);
}

/**
 * Returns the paths that are neither in the list nor the new place of an old file. Only a file that is missing can have moved, and only
 * to one place: the one that has most of its fingerprint. That must be more than half, or a quarter if the name is the same.
 */
export function newFiles(list: string, paths: string[], read: (path: string) => string): string[] {
  const old = new Map(list.split(/\r?\n/).map((line) => [line.split(" ")[0], line.split(" ").slice(1)]));
  const unlisted = new Map(paths.filter((path) => !old.has(path)).map((path) => [path, lineHashes(read(path))]));
  const moves = [...old]
    .filter(([from]) => !paths.includes(from))
    .flatMap(([from, sample]) =>
      [...unlisted].map(([to, hashes]) => ({ from, to, share: sample.filter((hash) => hashes.has(hash)).length / sample.length })),
    )
    .filter(({ from, to, share }) => share > (basename(from) === basename(to) ? 0.25 : 0.5))
    .sort((a, b) => b.share - a.share);
  for (const { from, to } of moves) {
    if (old.has(from) && unlisted.delete(to)) old.delete(from);
  }
  return [...unlisted.keys()];
}

/** Returns the files below root that are of a kind that is linted, relative to it. */
export function sourceFiles(root: string, folder = ""): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name);
    if (entry.isDirectory()) return skippedFolders.test(path) ? [] : sourceFiles(root, path);
    return lintedFiles.test(path) ? [path] : [];
  });
}

/** Returns the page's new files, relative to ui. */
export function filesToLint(): string[] {
  const root = join(import.meta.dirname, "../..");
  const read = (path: string): string => readFileSync(join(root, path), "utf8");
  return newFiles(read("tools/lint/oldFiles.txt"), sourceFiles(root), read);
}
