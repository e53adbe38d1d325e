/** Texts that are kept while the language may change, such as those of notices. */

/**
 * Returns a text in the current language. It is called again later, so it must capture its facts,
 * and read nothing that changes as the run goes on.
 */
export type Wording = () => string;

export const noWords: Wording = () => "";

/** An error for the user. Its message stays in the language in which it was thrown. */
export class WordedError extends Error {
  constructor(readonly wording: Wording) {
    super(wording());
  }
}

/** The message of any error, in the current language if it is a WordedError. */
export function sayError(error: unknown): string {
  if (error instanceof WordedError) return error.wording();
  return error instanceof Error ? error.message : String(error);
}
