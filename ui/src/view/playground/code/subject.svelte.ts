/** Decides what the tab Code is about: what the reader or a lesson has asked for, or else the latest event. */
import { countAlikeBefore, decidingEvent, latestEventOf } from "../../../model/code/opening";
import { eventAt } from "../../../model/eventLog/eventLog";
import type { LoggedEvent } from "../../../model/eventLog/loggedEvent";
import { contributions } from "../../session/contributions.svelte";
import { intervention } from "../../session/intervention.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import type { CodeWish } from "../../session/panels.svelte";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { ShownMoment } from "../../session/step/shownMoment.svelte";
import { stepping } from "../../session/stepping.svelte";
import type { Instant, Subject } from "./shownCode.svelte";

type Wish = Exclude<CodeWish, { kind: "address" }> | Extract<Subject, { kind: "line" }>;

export class CodeSubject {
  /** 0: any store. */
  readonly storeId: number = $derived(sharedSelection.selected.kind === "store" ? sharedSelection.selected.id : sharedSelection.opened);
  /** It changes when the page shows another instant or another store. */
  readonly #where = $derived(`${onScreen.branchKey} ${onScreen.seq} ${this.storeId}`);
  #wished = $state.raw<{ readonly wish: Wish; readonly where: string } | null>(null);
  readonly #moment = new ShownMoment();
  /** The reader has come here by the keys for the next and the previous event. */
  readonly #isSingleStep = $derived(intervention.latest?.what === "event" && intervention.latest.throughSeq === onScreen.seq);

  /** Code that changes with each frame could not be read. A live cluster does not stop, and the tab keeps its first event. */
  readonly isWaiting: boolean = $derived(onScreen.playing || stepping.isMoving);

  readonly #wish = $derived.by((): Wish | undefined => {
    if (this.#wished?.where === this.#where) return this.#wished.wish;
    const part = contributions.focus.pointsAt.find((each) => each.kind === "function");
    return part && { kind: "functions", names: [part.name], storeId: part.storeId, isCallSite: part.isCallSite };
  });

  /** It is another text whenever there is something else to show. A wish also says how long ago its function ran. */
  readonly key: string = $derived(
    `${this.#where} ${JSON.stringify(this.#wish)} ${this.#isSingleStep} ${this.instant.run !== null} ${this.#wish && onScreen.nowMicros}`,
  );

  /** The wish holds until the page moves. */
  ask(wish: Wish): void {
    this.#wished = { wish, where: this.#where };
  }

  get instant(): Instant {
    const { status, branches, isSimulated, nowMicros } = onScreen;
    const run = (isSimulated && branches.find(({ id }) => id === status?.branchId)?.run) || null;
    return { run, step: Number(status?.steps ?? 0n), micros: nowMicros };
  }

  get subject(): Subject {
    const wish = this.#wish;
    if (wish && wish.kind !== "event") return wish;
    const { eventLog } = onScreen;
    const wished = wish && eventAt(eventLog, wish.seq);
    const event =
      wished && wished.storeId > 0
        ? wished
        : ((wish ? undefined : this.#toldEvent()) ?? latestEventOf(eventLog, wish?.seq ?? onScreen.seq, this.storeId));
    if (!event) return { kind: "nothing", storeId: this.storeId };
    return { kind: "event", event, alikeBefore: countAlikeBefore(eventLog, event), rule: wish?.rule };
  }

  /** Step and commands end after all that follows from them. The reader is after the event that the caption tells. */
  #toldEvent(): LoggedEvent | undefined {
    if (this.#isSingleStep) return undefined;
    const told = this.#moment.events.filter(
      ({ storeId, kind }) => storeId > 0 && kind !== "violation" && [0, storeId].includes(this.storeId),
    );
    // Of several stores, the stage highlights the last one.
    const lastStoreId = told.toSorted((a, b) => a.seq - b.seq).at(-1)?.storeId;
    const event = told.find(({ storeId }) => storeId === lastStoreId);
    return event && decidingEvent(onScreen.eventLog, event);
  }
}
