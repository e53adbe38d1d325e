/** The line with which a failed test ends. .ci/test collects these lines. */

/** Quotes a word for a shell. */
function quote(word: string): string {
  return /^[\w./:=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** A regular expression for a test's full name, which ends with these titles. */
export function namePattern(titles: readonly string[]): string {
  const name = titles.filter(Boolean).join(" ");
  return `${name.replace(/[.*+?^${}()|[\]\\]/g, "\\$&").replace(/\s/g, (space) => (space === " " ? space : "\\s"))}$`;
}

/** script: one of those in package.json. The command is for the repository's top folder. */
export function repeatLine(script: string, args: readonly string[]): string {
  return `repeat: npm --prefix ui run ${script} -- ${args.map(quote).join(" ")}`;
}
