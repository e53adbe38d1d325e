/** Decides what the tab Code is about: what the reader or a lesson has asked for, or else the latest event. */
import { commandOf, countAlikeBefore, decidingEvent, latestEventOf } from "../../../model/code/opening";
import { eventAt } from "../../../model/eventLog/eventLog";
import type { LoggedEvent } from "../../../model/eventLog/loggedEvent";
import { contributions } from "../../session/contributions.svelte";
import { intervention } from "../../session/intervention.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import type { CodeWish } from "../../session/panels.svelte";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { ShownMoment } from "../../session/step/shownMoment.svelte";
import { stepping } from "../../session/stepping.svelte";
import type { LineSubject, RunInstant, Subject } from "./shownCode.svelte";

type Wish = Exclude<CodeWish, { kind: "address" }> | LineSubject;

export class CodeSubject {
  /** 0: any store. */
  readonly storeId: number = $derived(sharedSelection.selected.kind === "store" ? sharedSelection.selected.id : sharedSelection.opened);
  /** It changes when the page shows another instant or another store. */
  readonly where: string = $derived(`${onScreen.runNumber} ${onScreen.branchKey} ${onScreen.seq} ${this.storeId}`);
  #wished = $state.raw<{ readonly wish: Wish; readonly where: string } | null>(null);
  readonly #moment = new ShownMoment();
  /** How the page has come here. Step and commands end only after all that follows from them. */
  readonly #arrival = $derived.by(() => {
    const { seq, headSeq } = onScreen;
    if (stepping.progress?.isCurrent) return "step";
    const isSingleStep = intervention.latest?.what === "event" && intervention.latest.throughSeq === seq;
    return isSingleStep || seq < headSeq ? "event" : "command";
  });

  /** Code that changes with each frame could not be read. */
  readonly isWaiting: boolean = $derived(onScreen.playing || stepping.isMoving);

  /** The function that a lesson's step points at. */
  readonly ofLesson = $derived(contributions.focus.pointsAt.find((part) => part.kind === "function"));

  readonly #wish = $derived.by((): Wish | undefined => {
    if (this.#wished?.where === this.where) return this.#wished.wish;
    const part = this.ofLesson;
    return part && { kind: "functions", names: [part.name], storeId: part.storeId, isCallSite: part.isCallSite };
  });

  readonly #run = $derived((onScreen.isSimulated && onScreen.branches.find(({ id }) => id === onScreen.status?.branchId)?.run) || null);

  /** It is another text whenever there is something else to show. A wish also says how long ago its function ran. */
  readonly key: string = $derived(
    `${this.where} ${JSON.stringify(this.#wish)} ${this.#arrival} ${this.#run !== null} ${this.#wish && onScreen.nowMicros}`,
  );

  /** The wish holds until the page moves. */
  ask(wish: Wish): void {
    this.#wished = { wish, where: this.where };
  }

  get instant(): RunInstant {
    const { status, nowMicros, eventLog, seq } = onScreen;
    const step = Number(status?.steps ?? 0n);
    let event = eventAt(eventLog, seq);
    while (event?.kind === "violation") event = eventAt(eventLog, event.seq - 1);
    const last = event?.step === step ? { event, alikeBefore: countAlikeBefore(eventLog, event) } : undefined;
    return { run: this.#run, step, micros: nowMicros, last };
  }

  get subject(): Subject {
    const wish = this.#wish;
    if (wish && wish.kind !== "event") return wish;
    const event = wish ? this.#wishedEvent(wish.seq, wish.isMoment) : this.#latestEvent();
    if (!event) return { kind: "nothing", storeId: this.storeId };
    return { kind: "event", event, alikeBefore: countAlikeBefore(onScreen.eventLog, event), rule: wish?.rule };
  }

  /** For an event of no store, such as a violation, it is the last one before that. */
  #wishedEvent(seq: number, isMoment = false): LoggedEvent | undefined {
    const event = latestEventOf(onScreen.eventLog, seq, 0);
    return event && isMoment ? decidingEvent(onScreen.eventLog, event) : event;
  }

  #latestEvent(): LoggedEvent | undefined {
    const event = latestEventOf(onScreen.eventLog, onScreen.seq, this.storeId);
    if (this.#arrival === "step") return this.#toldEvent() ?? event;
    return event && this.#arrival === "command" ? commandOf(onScreen.eventLog, event) : event;
  }

  #toldEvent(): LoggedEvent | undefined {
    const told = this.#moment.events.filter(
      ({ storeId, kind }) => storeId > 0 && kind !== "violation" && [0, storeId].includes(this.storeId),
    );
    // The stage highlights the last store that has done something. Of what it did then, the caption tells the cause first.
    const rank = ({ seq, kind }: LoggedEvent): number => (kind === "messageLost" ? 0 : seq);
    const last = told.toSorted((a, b) => rank(a) - rank(b)).at(-1);
    const event = told.find(({ storeId, step }) => storeId === last?.storeId && step === last.step);
    return event && decidingEvent(onScreen.eventLog, event);
  }
}
