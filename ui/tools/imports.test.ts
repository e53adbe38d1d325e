/** The page's import rules. They read text, not syntax, so they catch mistakes and can be evaded on purpose. Tests are exempt. */
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, test } from "vitest";
import { sourceFiles } from "./lint/oldFiles";

/** Each imports only from those before it. A file belongs to the longest path that contains it. */
const layers = [
  "pb",
  "model/collections",
  "model/state",
  "model/decisions",
  // It comes after the state and the decisions, which have no words.
  "i18n",
  "model/navigation",
  "model/eventLog",
  "model",
  "source",
  "lesson",
  // These two come before the session, so they get their data as props, and any layout can place them.
  "view/widgets",
  "view/pictures",
  "view/session",
  "view/playground",
  "view/tools",
  "view/live",
  "view/learning",
  "view/page",
];

const root = join(import.meta.dirname, "../src");
const comment = /\/\*.*?\*\/|<!--.*?-->|(?<!:)\/\/[^\n]*/gs;
const stringLiteral = /"(?:[^"\\\n]|\\.)*"/g;
const relativeImport = /\b(?:from|import)\s*\(?\s*["'](\.\.?\/[^"'?]*)/g;

/** The code of each file without its comments, by its path in ui/src. */
const code = new Map(
  sourceFiles(root)
    .filter((file) => /(?<!\.test)\.(ts|svelte)$/.test(file))
    .map((file) => [file, readFileSync(join(root, file), "utf8").replace(comment, "")]),
);

type Import = readonly [from: string, to: string];

/** Imports of types count, and so do those that are loaded later. */
const imports = [...code].flatMap(([file, text]) =>
  [...text.matchAll(relativeImport)].map(([, specifier]): Import => {
    const path = posix.join(posix.dirname(file), specifier);
    return [file, [`${path}.ts`, `${path}/index.ts`].find((candidate) => code.has(candidate)) ?? path];
  }),
);

const isOutside = (file: string): boolean => file.startsWith("../");

/** Files directly in ui/src put the page together, so they are above all layers. Returns -1 for a folder that has no layer. */
function layerOf(file: string): number {
  if (!file.includes("/")) return layers.length;
  const containing = layers.filter((layer) => file.startsWith(`${layer}/`));
  return layers.indexOf(containing.toSorted((a, b) => b.length - a.length)[0]);
}

/** Returns the names along one cycle, or none. */
function findCycle(edges: readonly Import[]): string[] {
  const targets = new Map<string, Set<string>>();
  for (const [from, to] of edges) targets.set(from, (targets.get(from) ?? new Set<string>()).add(to));
  const cleared = new Set<string>();
  function follow(names: Iterable<string>, trail: readonly string[]): string[] {
    for (const name of names) {
      if (trail.includes(name)) return [...trail.slice(trail.indexOf(name)), name];
      if (cleared.has(name)) continue;
      const cycle = follow(targets.get(name) ?? [], [...trail, name]);
      if (cycle.length > 0) return cycle;
      cleared.add(name);
    }
    return [];
  }
  return follow(targets.keys(), []);
}

/** Shortens both paths to their first part that differs: a/b/c.ts and a/d/e/f.ts become a/b and a/d. */
function betweenSiblings([from, to]: Import): Import {
  const [fromParts, toParts] = [from.split("/"), to.split("/")];
  const length = 1 + fromParts.findIndex((part, i) => part !== toParts[i]);
  return [fromParts.slice(0, length).join("/"), toParts.slice(0, length).join("/")];
}

test("each folder is in a layer", () => {
  expect([...code.keys()].filter((file) => layerOf(file) < 0)).toEqual([]);
});

test("no file imports from a later layer", () => {
  expect(imports.filter(([from, to]) => layerOf(to) > layerOf(from))).toEqual([]);
});

test("the files and folders in a folder do not import each other in a cycle", () => {
  expect(findCycle(imports.map(betweenSiblings))).toEqual([]);
});

test("a folder and its subfolders do not import each other in a cycle", () => {
  const betweenFolders = imports.map(([from, to]): Import => [posix.dirname(from), posix.dirname(to)]);
  expect(findCycle(betweenFolders.filter(([from, to]) => from !== to))).toEqual([]);
});

test("only sources import from outside ui/src, except for the lists of names that the model shares with Go", () => {
  const isAllowed = ([from, to]: Import): boolean => from.startsWith("source/") || (from.startsWith("model/") && to.endsWith(".txt"));
  expect(imports.filter((each) => isOutside(each[1]) && !isAllowed(each))).toEqual([]);
});

interface Ban {
  readonly rule: string;
  readonly pattern: RegExp;
  /** The files that must not have the pattern. Without it, all. */
  readonly within?: RegExp;
  readonly except?: RegExp;
  readonly ignoresStrings?: boolean;
}

/** The session's state and its operations are the files directly in its folder. Its subfolders use them like any other part. */
const sessionItself = /^view\/session\/[^/]+$/;

const bans: Ban[] = [
  { rule: "the model is plain TypeScript, without Svelte", within: /^model\//, pattern: /\b(from|import)\s*\(?\s*["']svelte/ },
  {
    rule: "the model depends only on events, not on the DOM, time or randomness",
    within: /^model\//,
    pattern:
      /\b(document|window|navigator|(local|session)Storage|requestAnimationFrame|(HTML|SVG)[A-Z]\w*|(performance|Date)\.now|Math\.random)\b/,
    ignoresStrings: true,
  },
  {
    rule: "only the session writes what is on the screen; others use playback, commands or runs",
    except: sessionItself,
    pattern: /\b(writableScreen|writeState)\b|\/current\.svelte"/,
  },
  {
    rule: "a control acts through commands.act, which reaches the chosen run",
    within: /^view\//,
    except: sessionItself,
    pattern: /case: "act"|\bcomparison\.act\b|"otherRun"/,
  },
  {
    rule: "only a lesson's script uses sendFromScript; a control uses commands.act",
    within: /^view\/(?!learning\/lessons\/)/,
    except: sessionItself,
    pattern: /\bsendFromScript\b/,
  },
  {
    rule: "the controls of the cluster and its keys read chosenRun, not onScreen",
    within: /^view\/playground\/(cluster|keys)\//,
    // Random faults are no control: they watch the run that plays.
    except: /\/randomFaults\.svelte\.ts$/,
    pattern: /\bonScreen\.(cluster|config|regions)\b/,
  },
  {
    rule: "only address.ts touches the address, so that the router can keep it in step with the activity",
    // The other three run without the page's code.
    except: /^(view\/session\/navigation\/address|startFailure|preloadLesson|serviceWorker)\.ts$/,
    pattern: /\blocation\.\w|\b(push|replace)State\b|\bhistory\.(back|forward|go)\(|hashchange|popstate/,
  },
];

test.for(bans.map((ban) => [ban.rule, ban] as const))("%s", ([, { pattern, within = /^/, except, ignoresStrings }]) => {
  const checked = [...code].filter(([file]) => within.test(file) && !except?.test(file));
  expect(checked.length, "a moved folder has left this rule without files").toBeGreaterThan(0);
  const uses = checked.flatMap(([file, text]) => {
    const use = pattern.exec(ignoresStrings ? text.replace(stringLiteral, "") : text);
    return use ? `${file} has ${use[0]}` : [];
  });
  expect(uses).toEqual([]);
});
