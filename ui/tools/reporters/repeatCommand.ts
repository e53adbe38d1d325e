/** The line with which a failed test ends. .ci/test collects these lines. */

/** Quotes a word for a shell. */
function quote(word: string): string {
  return /^[\w./:=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** A regular expression that matches a title, and fits on one line. */
function titlePattern(title: string): string {
  return title.replace(/[.*+?^${}()|[\]\\]/g, "\\$&").replace(/\s/g, (space) => (space === " " ? space : "\\s"));
}

/** A regular expression for a test's full name, which ends with these titles. `suffix` is a pattern for the text after each title. */
export function namePattern(titles: readonly string[], suffix = ""): string {
  const patterns = titles.filter(Boolean).map((title) => titlePattern(title) + suffix);
  return `${patterns.join(" ")}$`;
}

/** script: one of those in package.json. The command is for the repository's top folder. */
export function repeatLine(script: string, args: readonly string[]): string {
  return `repeat: npm --prefix ui run ${script} -- ${args.map(quote).join(" ")}`;
}
