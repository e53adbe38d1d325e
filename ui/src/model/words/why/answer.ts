/** An answer to "Why?": the events that led to something, in the order in which they happened. */
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import type { Message } from "../../state/state";
import { eventSentence } from "../describe/events";
import { storeName } from "../describe/names";
import type { Past } from "./past";
import { withFullStop } from "../format";

export interface Step {
  readonly seq: number;
  readonly timeMicros: number;
  readonly sentence: string;
  /** The stores that the sentence names, the messages that it is about, and the stores between which these were sent. */
  readonly storeIds: readonly number[];
  readonly messageIds: readonly number[];
}

export interface Answer {
  readonly question: string;
  readonly regionId: number;
  readonly steps: readonly Step[];
  /** The first causes lie before the events that the page remembers. */
  readonly isCut: boolean;
}

/** A question that can be asked about something on the page. */
export interface Question {
  readonly text: string;
  answer(): Answer;
}

/** An answer to one question names no more events than this. Readers can ask why the first of them happened. */
const stepsMax = 9;

/** Collects the steps of an answer, from the last one back to the first cause. */
export class Explanation {
  readonly past: Past;
  readonly regionId: number;
  /** The entry that it is about; 0 for none. Messages and writes may have others, too. */
  index = 0;
  readonly #explain: (x: Explanation, event: LoggedEvent) => void;
  readonly #steps = new Map<number, Step>();
  #isCut = false;

  /** explain: adds an event and its causes. */
  constructor(past: Past, regionId: number, explain: (x: Explanation, event: LoggedEvent) => void) {
    this.past = past;
    this.regionId = regionId;
    this.#explain = explain;
  }

  /** An event is a step only once, with its first sentence. Without a sentence, it is described as in the list of events. */
  add(event: LoggedEvent, sentence = withFullStop(eventSentence(event)), messages: readonly Message[] = []): void {
    if (this.#steps.has(event.seq)) return;
    const { seq, timeMicros, message } = event;
    // Names are the same in every language.
    const named = [...sentence.matchAll(/\bS(\d+)\b/g)].map(([, id]) => Number(id));
    // A name such as "a" cannot be told from a word, so only the event's own store is looked for.
    if (event.storeId > 0 && !named.includes(event.storeId) && sentence.includes(storeName(event.storeId))) named.push(event.storeId);
    const all = message ? [message, ...messages] : messages;
    this.#steps.set(seq, { seq, timeMicros, sentence, storeIds: [...named, ...all.flatMap((m) => [m.from, m.to])], messageIds: all.map((m) => m.id) });
  }

  /** Explains a cause in turn. undefined: it was not found, which is no surprise if the page does not remember the start of the run. */
  because(cause: LoggedEvent | undefined): void {
    if (!cause) this.#isCut ||= !this.past.start;
    else if (!this.#steps.has(cause.seq) && this.#steps.size < stepsMax) this.#explain(this, cause);
  }

  answer(question: string): Answer {
    return { question, regionId: this.regionId, steps: [...this.#steps.values()].sort((a, b) => a.seq - b.seq), isCut: this.#isCut };
  }
}
