/** Says in a few sentences which files were of no use, however many there are. */
import { fromCore, t, tn, type Message } from "../../i18n";
import { formatList, joinSentences } from "../../model/words/format";
import { describeProblem } from "../files/fileProblem";

export interface UnusedFiles {
  /** Files without lines of etcd or TiKV. */
  readonly ignored: readonly string[];
  /** Files that could not be read to their end. */
  readonly failures: readonly { readonly name: string; readonly problem: Message }[];
}

const namesMax = 3;
const nameCharactersMax = 60;

const moreFiles = (count: number): string => tn(count, "{count} more file", "{count} more files");

/** The worker that reads logs cannot translate the reasons that it gets from Go. */
export function withReason(message: Message): Message {
  const reason = message.values?.reason;
  return typeof reason === "string" ? { ...message, values: { ...message.values, reason: fromCore(reason) } } : message;
}

/** The end of a long name says most about the file. */
const shortName = (name: string): string => (name.length > nameCharactersMax ? `…${name.slice(1 - nameCharactersMax)}` : name);

export function someNames(names: readonly string[]): string {
  const shown = names.slice(0, namesMax).map(shortName);
  return formatList(names.length > namesMax ? [...shown, moreFiles(names.length - namesMax)] : shown);
}

/** A sentence for each kind of failure, and one for all files without lines. */
export function describeUnused({ ignored, failures }: UnusedFiles): { problems: string; ignored: string } {
  const keys = failures.map(({ problem }) => JSON.stringify(problem));
  const sentences = [...new Set(keys)].map((key) => {
    const [{ name, problem }, ...others] = failures.filter((_, at) => keys[at] === key);
    // Translators: The subject of a sentence about what is wrong with a file.
    const subject = tn(others.length, "{file}, like {count} more file,", "{file}, like {count} more files,", { file: name });
    return describeProblem(others.length > 0 ? subject : name, withReason(problem));
  });
  const failed = new Set(failures.map(({ name }) => name));
  const names = ignored.filter((name) => !failed.has(name));
  return {
    problems: joinSentences(sentences),
    ignored: names.length > 0 ? t("There are no lines of etcd or TiKV in {files}.", { files: someNames(names) }) : "",
  };
}
