/** Collects the page's texts from its source. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { GettextExtractor, JsExtractors } from "gettext-extractor";
import { parse } from "svelte/compiler";
import ts from "typescript";
import { parsePhrases } from "../../src/model/command/conditionPhrases";
import type { Entry } from "./poFile";

export interface Extracted {
  readonly entries: readonly Entry[];
  /** Calls that cannot be translated, or that would keep the first language. */
  readonly mistakes: readonly string[];
}

/** For each function, the positions of its arguments. */
const functions: Readonly<Record<string, { text: number; textPlural?: number; context?: number }>> = {
  t: { text: 0 },
  msg: { text: 0 },
  tc: { context: 0, text: 1 },
  tn: { text: 1, textPlural: 2 },
  msgn: { text: 1, textPlural: 2 },
};

/** The files of the page, by their paths below the folder. */
export function readSources(folder: string): Map<string, string> {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).map((path) => path.replaceAll("\\", "/"));
  const own = paths.filter((path) => /\.(ts|svelte)$/.test(path) && !/\.test\.ts$|^pb\/|^i18n\/text\.ts$/.test(path));
  const sources = new Map(own.sort().map((path) => [path, readFileSync(join(folder, path), "utf8")]));
  // The help for conditions is written beside their parser.
  const groups = parsePhrases(readFileSync(join(folder, "../../core/condition/phrases.txt"), "utf8"));
  const help = groups.flatMap(({ title, conditions }) => [title, ...conditions.map(({ means }) => means)]).filter(Boolean);
  const path = "model/command/conditions.ts";
  return sources.set(path, sources.get(path) + help.map((text) => `msg(${JSON.stringify(text)});\n`).join(""));
}

export function extract(sources: ReadonlyMap<string, string>): Extracted {
  const extractor = new GettextExtractor();
  const comments = { otherLineLeading: true, sameLineLeading: true, regex: /^Translators: (.*)/ };
  const parser = extractor.createJsParser(
    Object.entries(functions).map(([name, positions]) => JsExtractors.callExpression(name, { arguments: positions, comments })),
  );
  const mistakes: string[] = [];
  for (const [path, source] of sources) {
    if (!/\b(t[cn]?|msgn?)\(/.test(source)) continue;
    const script = path.endsWith(".svelte") ? scriptOfComponent(source) : source;
    mistakes.push(...findMistakes(script).map((mistake) => `${path}: ${mistake}`));
    try {
      parser.parseString(script, path, { scriptKind: ts.ScriptKind.TS });
    } catch (error) {
      mistakes.push(`${path}: ${String(error)}`);
    }
  }
  const entries = extractor.getMessages().map((message) => ({
    context: message.context ?? "",
    text: message.text ?? "",
    plural: message.textPlural ?? "",
    // Without lines, so that the catalogues change only with the texts.
    files: [...new Set(message.references.map((reference) => reference.replace(/:\d+$/, "")))].sort(),
    note: message.comments.join("\n"),
  }));
  for (const { context, text } of entries.filter(({ plural }) => plural)) {
    if (!context && [...sources.values()].some((script) => script.includes(`t(${JSON.stringify(text)}`)))
      mistakes.push(`"${text}" has a count in one place, and none in another`);
  }
  // The texts of a file stay together, in the order in which they appear there.
  const place = ({ files, text }: Entry): number => sources.get(files[0])!.indexOf(text);
  entries.sort((a, b) => (a.files[0] === b.files[0] ? place(a) - place(b) : a.files[0] < b.files[0] ? -1 : 1));
  return { entries, mistakes };
}

/** A component's scripts, and the calls in its markup as functions. */
function scriptOfComponent(source: string): string {
  const { module, instance, fragment } = parse(source, { modern: true });
  const textOf = (node: object): string => source.slice((node as { start: number }).start, (node as { end: number }).end);
  const statements = [module, instance].flatMap((script) => (script ? [textOf(script.content)] : []));
  const visit = (node: unknown): void => {
    if (typeof node !== "object" || node === null) return;
    if ("type" in node && node.type === "CallExpression") statements.push(`() => ${textOf(node)}`);
    else Object.values(node).forEach(visit);
  };
  visit(fragment);
  return statements.join(";\n");
}

function findMistakes(script: string): string[] {
  const mistakes: string[] = [];
  const visit = (node: ts.Node, runsOnce: boolean): void => {
    const callee = ts.isCallExpression(node) ? node.expression.getText() : "";
    if (ts.isCallExpression(node) && Object.hasOwn(functions, callee)) {
      const call = node.getText().slice(0, 80);
      const isLiteral = (at: number): boolean => at < node.arguments.length && ts.isStringLiteralLike(node.arguments[at]);
      if (!Object.values(functions[callee]).every(isLiteral)) mistakes.push(`the text of ${call} must be a literal`);
      if (runsOnce && callee.startsWith("t")) mistakes.push(`${call} would keep the first language: use a function, $derived or msg()`);
    }
    ts.forEachChild(node, (child) => visit(child, runsOnce && !ts.isFunctionLike(node) && callee !== "$derived"));
  };
  visit(ts.createSourceFile("script.ts", script, ts.ScriptTarget.Latest, true), true);
  return mistakes;
}
