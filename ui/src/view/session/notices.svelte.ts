/**
 * The notices. Any part of the page may tell the user something here. An error
 * stays until it is dismissed; `replaces` has the rules for the others.
 */
import { untrack } from "svelte";
import type { Wording } from "../../i18n";

/** A notice about the page itself, with an optional action. Its texts follow the language. */
export interface Notice {
  readonly tone: "bad" | "info";
  readonly sentence: string;
  /** A list below the sentence. A long one is folded at first. */
  readonly details: readonly string[];
  /** For example a retry or an undo. */
  readonly action?: { readonly label: string; readonly run: () => void };
  /** Notices with different topics stand side by side. Having none counts as a topic. */
  readonly topic?: "migration";
  /** Nothing is lost without it, so it makes room as soon as the user goes on. */
  readonly isPassing?: boolean;
  /** It says why the user's latest attempt was refused, so the next refusal replaces it. */
  readonly isRefusal?: boolean;
  /** The core's refusal, as it has worded it. */
  readonly failure?: string;
}

export interface NoticeAction {
  readonly label: Wording;
  readonly run: () => void;
}

/** What a notice is made from. */
export interface NoticeInit extends Omit<Notice, "sentence" | "details" | "action"> {
  readonly sentence: Wording;
  readonly details?: () => readonly string[];
  readonly action?: NoticeAction;
}

const isError = (notice: Notice): boolean => notice.tone === "bad";

function replaces(newer: Notice, older: Notice): boolean {
  if (older.isPassing) return true;
  if (newer.topic !== older.topic) return false;
  if (!isError(older) || newer.sentence === older.sentence) return true;
  return Boolean(older.isRefusal && newer.isRefusal);
}

function createNotice({ sentence, details, action, ...rest }: NoticeInit): Notice {
  return {
    ...rest,
    get sentence() {
      return sentence();
    },
    get details() {
      return details?.() ?? [];
    },
    action: action && {
      get label() {
        return action.label();
      },
      run: action.run,
    },
  };
}

class Notices {
  /** Newest first. It is not state, so an effect can change notices without following them. */
  #list: readonly Notice[] = [];
  #shown = $state.raw(this.#list);

  /** Errors first, and then the newest first. */
  get all(): readonly Notice[] {
    return [...this.#shown.filter(isError), ...this.#shown.filter((notice) => !isError(notice))];
  }

  /** The newest. */
  get current(): Notice | null {
    return this.#shown[0] ?? null;
  }

  get refusal(): Notice | null {
    return this.#shown.find((notice) => notice.isRefusal) ?? null;
  }

  /** Returns the notice, for dismiss. */
  show(init: NoticeInit): Notice {
    const notice = createNotice(init);
    untrack(() => this.#set([notice, ...this.#list.filter((older) => !replaces(notice, older))]));
    return notice;
  }

  error(sentence: Wording, action?: NoticeAction): Notice {
    return this.show({ tone: "bad", sentence, action });
  }

  inform(sentence: Wording, action?: NoticeAction): Notice {
    return this.show({ tone: "info", sentence, action });
  }

  refuse(sentence: Wording, failure?: string): Notice {
    return this.show({ tone: "bad", sentence, failure, isRefusal: true });
  }

  /** Removes the refusal, for a caller that shows the reason in its own way. */
  takeRefusal(): Notice | null {
    const { refusal } = this;
    this.dismiss(refusal);
    return refusal;
  }

  /** Does nothing if the notice is not shown. */
  dismiss(notice: Notice | null | undefined): void {
    if (notice && this.#list.includes(notice)) this.#set(this.#list.filter((n) => n !== notice));
  }

  /** For when the page goes to another place. */
  clear(): void {
    this.#set([]);
  }

  #set(list: readonly Notice[]): void {
    this.#shown = this.#list = list;
  }
}

export const notices = new Notices();
