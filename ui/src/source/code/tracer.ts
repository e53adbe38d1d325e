/** Runs code.wasm in this thread. Snapshots of its memory let it go back without repeating the whole run. */
import type { MeasuredStep } from "../../model/code/trace";
import { Snapshots, type Instance } from "../simulation/snapshots";
import { startInstance } from "../simulation/startInstance";

/** See tracer.Search in wasm/code/tracer. */
export interface Search {
  readonly words: readonly number[];
  readonly storeId: number;
  readonly fromStep: number;
  readonly throughStep: number;
  readonly untilMicros: number;
  readonly wantsLast: boolean;
}

export interface SearchResult {
  readonly step: number;
  readonly isFound: boolean;
  /** The time of the last step that was searched; 0 if there was none. */
  readonly reachedMicros: number;
}

/** The functions of wasm/code/main_js.go. A run is encoded. */
interface Functions {
  load(run: Uint8Array): void;
  nextStep(): number;
  skipTo(step: number): void;
  trace(step: number): Omit<MeasuredStep, "words"> & { readonly words: Uint8Array };
  find(search: Search): SearchResult;
  hash(run: Uint8Array): string;
}

type Program = Instance & Functions;

const scope = globalThis as unknown as { raftplayTracer: Functions };

/** To go back by one step, at most this many are repeated, except when a snapshot has to be made first. */
const stepsBetweenSnapshots = 200;
const snapshotBytesMax = 100_000_000;

export class Tracer {
  #program: Program;
  readonly #snapshots: Snapshots<Program>;
  /** The steps that the snapshots stand before. They are also their ids. */
  #saved: number[] = [];
  #run: Uint8Array = new Uint8Array();

  private constructor(program: Program, start: () => Promise<Program>) {
    this.#program = program;
    this.#snapshots = new Snapshots(program, start, snapshotBytesMax);
  }

  static async start(module: WebAssembly.Module, onEnd: (reason: unknown) => void): Promise<Tracer> {
    const start = async (): Promise<Program> => ({ ...(await startInstance(module, onEnd)), ...scope.raftplayTracer });
    return new Tracer(await start(), start);
  }

  /** lastSharedStep: up to this step, the run is like the previous one. */
  load(run: Uint8Array, lastSharedStep: number): void {
    this.#run = run;
    this.#saved = this.#saved.filter((step) => step - 1 <= lastSharedStep);
    this.#snapshots.keep(this.#saved);
    this.#program.load(run);
  }

  async trace(step: number): Promise<MeasuredStep> {
    await this.#approach(step);
    const measured = this.#program.trace(step);
    return { ...measured, words: new Uint32Array(measured.words.buffer) };
  }

  async find(search: Search): Promise<SearchResult> {
    await this.#approach(search.fromStep);
    return this.#program.find(search);
  }

  /** Plays a run with all probes on. Its hash proves that they change nothing. */
  hash(run: Uint8Array): string {
    return this.#program.hash(run);
  }

  /** On a long way, each snapshot halves the distance. So few are made, and going back from the goal is quick. */
  async #approach(step: number): Promise<void> {
    let saved = Math.max(0, ...this.#saved.filter((each) => each <= step));
    const next = this.#program.nextStep();
    if (saved > 0 && (next > step || next < saved)) {
      this.#program = await this.#snapshots.load(saved);
      this.#program.load(this.#run);
    }
    while (step - saved > stepsBetweenSnapshots) {
      const halfway = Math.ceil((saved + step) / 2);
      const here = this.#program.nextStep();
      saved = here <= step ? Math.max(here, halfway) : halfway;
      this.#program.skipTo(saved);
      if (this.#program.nextStep() !== saved) return; // The run has ended.
      const dropped = this.#snapshots.save(saved, 0, saved);
      this.#saved = [...this.#saved, saved].filter((each) => !dropped.includes(each));
    }
  }
}
