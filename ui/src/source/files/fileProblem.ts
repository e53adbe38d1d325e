/** What can be wrong with a file, for all readers of files. */
import { msg, say, t, type Message } from "../../i18n";

/** What is wrong with a file. */
export class FileProblem extends Error {
  constructor(
    /** A sentence in which {file} is still to be filled in. */
    readonly problem: Message,
    /** The sentence for a reader that has used what came before the fault. */
    readonly problemInPart: Message = problem,
  ) {
    super(describeProblem(t("This file"), problem));
  }
}

export const describeProblem = (file: string, problem: Message): string => say({ ...problem, values: { ...problem.values, file } });

/** How much of a file decides what it is. */
export const headBytes = 4 << 10;

export const tooLarge = (bytesMax: number) =>
  new FileProblem(msg("{file} is too large: it has more than {mebibytes} MiB.", { mebibytes: bytesMax >> 20 }));
export const truncated = (format: string) =>
  new FileProblem(
    msg("{file} is a truncated {format} file: its end is missing, so copy or download it again.", { format }),
    msg("{file} could only be read in part, because it is a truncated {format} file: its end is missing, so copy or download it again.", {
      format,
    }),
  );
export const damaged = (format: string) =>
  new FileProblem(
    msg("{file} is a damaged {format} file: copy or download it again.", { format }),
    msg("{file} could only be read in part, because it is a damaged {format} file: copy or download it again.", { format }),
  );

/** One character for each byte. */
export const latin1 = (bytes: Uint8Array): string => String.fromCharCode(...bytes);
