/** The conditions at which playback of a simulation pauses. */
import type { WatchMet } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../../source/source";

/** A condition at which playback pauses: once, or until the user removes it. */
interface PauseCondition {
  readonly id: number;
  readonly text: string;
  /** The text with the stores' numbers in place of their names. */
  readonly condition: string;
  readonly once: boolean;
}

export class PauseConditions {
  list = $state.raw<readonly PauseCondition[]>([]);
  /** The condition that was met last, and the event at that time. */
  lastMet = $state.raw({ text: "", seq: 0 });
  #lastId = 0;

  /** Adds a condition. At most one plays "until" something. */
  add(text: string, once: boolean, condition = text): PauseCondition {
    const added = { id: ++this.#lastId, text, condition, once };
    this.list = [...this.list.filter((c) => c.text !== text && !(once && c.once)), added];
    return added;
  }

  /** The source forgets a condition once it is met, and all of them with the run. So each time that playback begins, it gets them again. */
  get command(): Extract<CommandInit, { case: "setWatches" }> {
    const watches = this.list.map(({ id, condition, once }) => ({ id, condition, pause: true, again: !once }));
    return { case: "setWatches", value: { watches } };
  }

  /** Returns the condition that is met, if it is one of these. */
  met({ id, seq }: WatchMet): string {
    const condition = this.list.find((c) => c.id === id);
    if (!condition) return "";
    this.lastMet = { text: condition.text, seq: Number(seq) };
    if (condition.once) this.list = this.list.filter((c) => c !== condition);
    return condition.text;
  }
}
