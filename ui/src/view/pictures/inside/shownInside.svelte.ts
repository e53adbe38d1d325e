/**
 * Decides which model is on the screen while the core is being asked. A model is always of one instant as a whole. The previous one stays
 * for a moment, because most answers take a few milliseconds; after that, the page shows what the events say about the new instant.
 */
import type { InsideModel } from "../../../model/inside/insideModel";
import type { Missing } from "../../../model/inside/round";

/** The inside of one store at one instant. */
export interface InsideAt {
  /** The complete model, if the core need not be asked for it. */
  readonly known: InsideModel | undefined;
  /** What the events show. */
  partial(missing: Missing): InsideModel;
  /** Never rejects: a failure is in the model. */
  complete(): Promise<InsideModel>;
}

const waitMillisMax = 150;

export class ShownInside {
  model = $state.raw<InsideModel | null>(null);
  /** The model is not yet the complete one of the instant that the page shows. */
  isBehind = $state(false);

  #wanted: InsideAt | null = null;
  /** Counts the instants that were wanted; #shownCount is that of the model. */
  #count = 0;
  #shownCount = 0;
  #isAsking = false;
  #isSlow = false;
  #hasFailed = false;

  show(wanted: InsideAt | null): void {
    this.#wanted = wanted;
    this.#count++;
    this.isBehind = wanted !== null && !wanted.known && !this.#hasFailed;
    if (!wanted || wanted.known) return this.#present(wanted?.known ?? null, this.#count);
    if (this.#hasFailed) return this.#present(wanted.partial("failed"), this.#count);
    if (this.#isSlow || this.model === null) this.#present(wanted.partial("asking"), this.#count);
    if (!this.#isAsking) void this.#ask();
  }

  async #ask(): Promise<void> {
    this.#isAsking = true;
    while (this.#wanted && this.isBehind && !this.#hasFailed) {
      const count = this.#count;
      const timer = setTimeout(() => {
        this.#isSlow = true;
        if (this.isBehind) this.#present(this.#wanted!.partial("asking"), this.#count);
      }, waitMillisMax);
      const model = await this.#wanted.complete();
      clearTimeout(timer);
      this.#isSlow = false;
      this.#hasFailed = model.missing === "failed";
      if (count === this.#count) this.isBehind = false;
      if (this.#hasFailed) this.show(this.#wanted);
      else if (count >= this.#shownCount) this.#present(model, count);
    }
    this.#isAsking = false;
  }

  #present(model: InsideModel | null, count: number): void {
    this.model = model;
    this.#shownCount = count;
  }
}
