/** Says in a few sentences which files were of no use, however many there are. */
import { formatCount, formatList } from "../../model/format";

export interface UnusedFiles {
  /** Files without lines of etcd or TiKV. */
  readonly ignored: readonly string[];
  /** Files that could not be read to their end. A problem is a sentence without its subject. */
  readonly failures: readonly { readonly name: string; readonly problem: string }[];
}

const namesMax = 3;
const nameCharactersMax = 60;

const moreFiles = (count: number): string => `${formatCount(count)} more ${count === 1 ? "file" : "files"}`;

/** The end of a long name says most about the file. */
export const shortName = (name: string): string => (name.length > nameCharactersMax ? `…${name.slice(1 - nameCharactersMax)}` : name);

export function someNames(names: readonly string[]): string {
  const shown = names.slice(0, namesMax).map(shortName);
  return formatList(names.length > namesMax ? [...shown, moreFiles(names.length - namesMax)] : shown);
}

/** A sentence for each kind of failure, and one for all files without lines. */
export function describeUnused({ ignored, failures }: UnusedFiles): { problems: string; ignored: string } {
  const sentences = [...new Set(failures.map(({ problem }) => problem))].map((problem) => {
    const [{ name }, ...others] = failures.filter((failure) => failure.problem === problem);
    const subject = others.length > 0 ? `${name}, like ${moreFiles(others.length)},` : name;
    return `${subject} ${/^is a (truncated|damaged)/.test(problem) ? "could only be read in part, because it " : ""}${problem}.`;
  });
  const failed = new Set(failures.map(({ name }) => name));
  const names = ignored.filter((name) => !failed.has(name));
  return { problems: sentences.join(" "), ignored: names.length > 0 ? `There are no lines of etcd or TiKV in ${someNames(names)}.` : "" };
}
