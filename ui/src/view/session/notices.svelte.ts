/**
 * The notices. Any part of the page may tell the user something here. An error
 * stays until it is dismissed; `replaces` has the rules for the others.
 */
import { untrack } from "svelte";
import { followLanguage, lazyTexts } from "../../i18n";

/** A notice about the page itself, with an optional action. Its texts follow the language. */
export interface Notice {
  readonly tone: "bad" | "info";
  readonly sentence: string;
  /** For example a retry or an undo. */
  readonly action?: { readonly label: string; readonly run: () => void };
  /** It is the only way back to a run, so the playground shows it again when the user returns. */
  readonly waits?: boolean;
  /** Nothing is lost without it, so it makes room as soon as the user goes on. */
  readonly isPassing?: boolean;
  /** It says why the user's latest attempt was refused, so the next refusal replaces it. */
  readonly isRefusal?: boolean;
  /** The core's refusal, as it has worded it. */
  readonly failure?: string;
}

/**
 * A string is looked up in the catalog when the language changes. That finds neither plurals nor
 * short phrases in values, such as lists and durations, so a sentence with those is a function.
 */
export type Wording = string | (() => string);

const isError = (notice: Notice): boolean => notice.tone === "bad";
const isPlain = (notice: Notice): boolean => !isError(notice) && !notice.waits;

function replaces(newer: Notice, older: Notice): boolean {
  if (isPlain(older) || newer.sentence === older.sentence) return true;
  return Boolean(older.waits ? newer.waits : older.isRefusal && newer.isRefusal);
}

/** Turns a fixed text into a getter. The object stays the same, so its owner can dismiss it. */
function keepTranslated<Name extends string>(texts: Record<Name, string>, name: Name): void {
  if (Object.getOwnPropertyDescriptor(texts, name)?.get) return;
  Object.defineProperty(texts, name, { get: followLanguage(texts[name]) });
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

  get waiting(): Notice | null {
    return this.#shown.find((notice) => notice.waits) ?? null;
  }

  get refusal(): Notice | null {
    return this.#shown.find((notice) => notice.isRefusal) ?? null;
  }

  /** Returns the notice, for dismiss. */
  show(notice: Notice): Notice {
    untrack(() => {
      keepTranslated(notice, "sentence");
      if (notice.action) keepTranslated(notice.action, "label");
      // A second restart says the same as the first, but must not take away its way back.
      const same = this.#list.find(({ sentence }) => sentence === notice.sentence);
      const newest = same && !isPlain(same) && isPlain(notice) ? same : notice;
      this.#set([newest, ...this.#list.filter((older) => !replaces(newest, older))]);
    });
    return notice;
  }

  error(sentence: Wording, action?: Notice["action"]): Notice {
    return this.show(lazyTexts({ tone: "bad" as const, sentence, action }));
  }

  inform(sentence: Wording, action?: Notice["action"]): Notice {
    return this.show(lazyTexts({ tone: "info" as const, sentence, action }));
  }

  refuse(sentence: Wording, failure?: string): Notice {
    return this.show(lazyTexts({ tone: "bad" as const, sentence, failure, isRefusal: true }));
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
