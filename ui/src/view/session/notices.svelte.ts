/** The one notice below the top bar. Any part of the page may tell the user something here; the newest notice replaces the last one. */

/** A notice about the page itself, with an optional action. If its texts are getters, it follows the language while it is shown. */
export interface Notice {
  readonly tone: "bad" | "info";
  readonly sentence: string;
  /** For example a retry or an undo. */
  readonly action?: { readonly label: string; readonly run: () => void };
  /** It is the only way back to a run, so the playground shows it again when the user returns. */
  readonly waits?: boolean;
  /** Nothing is lost without it, so it makes room as soon as the user goes on. */
  readonly isPassing?: boolean;
  /** The core's refusal, as it has worded it. */
  readonly failure?: string;
}

class Notices {
  current = $state.raw<Notice | null>(null);

  error(sentence: string, action?: Notice["action"]): void {
    this.current = { tone: "bad", sentence, action };
  }

  inform(sentence: string, action?: Notice["action"]): void {
    this.current = { tone: "info", sentence, action };
  }
}

export const notices = new Notices();
