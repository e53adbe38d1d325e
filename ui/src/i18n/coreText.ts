/**
 * Translates the sentences that Go makes, by finding the format that each was made from. server/internal/dev/repository/texts_test.go collects the formats in
 * locales/core.pot. There, {d1} is a number, {q1} a text in quotation marks, {v1} a name or value, and {s1} may be another such sentence.
 */
import { catalog, fill, say, type Catalog } from "./text";

const quoted = '"(?:[^"\\\\]|\\\\.)*"';
/** Longer texts, and deeper parts of them, stay English. */
const charactersMax = 4000;
const depthMax = 12;
const cachedMax = 2000;

let compiledFor: Catalog | undefined;
/** The most specific first. */
let formats: (readonly [format: string, pattern: RegExp, prefix: string])[];
/** The formats of this context count only for fromTest. */
const testPrefix = "test\u0004";
const cache = new Map<string, string>();

const specificity = (format: string): number => format.replace(/\{[^q]\d+\}/g, "").length;
/** Such as "{s1}: {s2}". */
const onlyJoins = /^\{s1\}.{1,5}\{s2\}$/s;

/**
 * A text of any length ends where the words after it are first found, and never within quotation marks. The lookahead keeps the search
 * from trying again, so its time is linear.
 */
function patternOf(format: string): RegExp {
  const source = `${format.replace(/[$()*+.?[\\\]^|]/g, "\\$&")}$`
    .replace(/\{([dq]\d+)\}/g, (_, name: string) => `(?<${name}>${name < "q" ? "-?\\d+" : quoted})`)
    .replace(/\{(\w+)\}([^{]*)/g, `(?=(?<$1_>(?<$1>(?:${quoted}|[^"])*?)$2))\\k<$1_>`);
  return new RegExp(`^${source}`);
}

/** null if the text is not known. */
function translate(text: string, depth: number, context: string): string | null {
  for (const [format, pattern, prefix] of depth < depthMax ? formats : []) {
    const found = (!prefix || prefix === context) && pattern.exec(text);
    if (!found) continue;
    const values = { ...found.groups };
    let isKnown = !onlyJoins.test(format);
    for (const [name, value] of Object.entries(values)) {
      const part = /^s\d+$/.test(name) ? translate(value, depth + 1, context) : null;
      values[name] = part ?? value;
      isKnown ||= part !== null;
    }
    // English that is not known keeps its punctuation, too.
    return isKnown ? fill(compiledFor!.core[prefix + format] as string, values) : null;
  }
  return null;
}

/**
 * Returns a sentence that Go has made in the user's language, or else as it is. Where a worker or the page gives a reason in Go's place,
 * it writes msg("…").text, so that the reason is English in recordings and translated here.
 */
export const fromCore = (text: string): string => lookUp(text, "");

/** The same for a sentence about a test of another program. */
export const fromTest = (text: string): string => lookUp(text, testPrefix);

function lookUp(text: string, context: string): string {
  const current = catalog();
  if (current.tag === "en" || text.length > charactersMax) return text;
  if (current !== compiledFor || cache.size > cachedMax) cache.clear();
  if (current !== compiledFor) {
    compiledFor = current;
    formats = Object.keys(current.core)
      .map((key) => (key.startsWith(testPrefix) ? [key.slice(testPrefix.length), testPrefix] : [key, ""]))
      .filter(([format]) => !format.includes("\u0004"))
      .sort(([a], [b]) => specificity(b) - specificity(a) || Number(onlyJoins.test(a)) - Number(onlyJoins.test(b)))
      .map(([format, prefix]) => [format, patternOf(format), prefix]);
  }
  const found = cache.get(context + text) ?? translate(text, 0, context) ?? text;
  cache.set(context + text, found);
  return found === text ? say({ text }) : found;
}
