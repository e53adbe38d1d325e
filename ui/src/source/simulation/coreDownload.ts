/** How far the download of the core has got, and whether the user waits for it. loadWasm.ts does the download. */

interface DownloadState {
  readonly phase: "unstarted" | "loading" | "stalled" | "failed" | "done";
  /** Of the unpacked file, so it does not depend on how the server compresses it. */
  readonly percent: number;
  /** Why it has failed, as a part of a sentence. */
  readonly reason: string;
  /** Something that the user has asked for cannot go on without the core. */
  readonly isNeeded: boolean;
}

class CoreDownload {
  state: DownloadState = { phase: "unstarted", percent: 0, reason: "", isNeeded: false };
  /** Gives up the current attempt, and starts another one. Whoever waits for the core keeps waiting. */
  retry = (): void => {};
  readonly #listeners = new Set<() => void>();
  readonly #needs = new Set<object>();

  /** Other downloads would take bandwidth from it. */
  get isUnderWay(): boolean {
    return this.state.phase === "loading" || this.state.phase === "stalled";
  }

  /** Calls a function after each change, until the returned one is called. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  update(changed: Partial<DownloadState>): void {
    if (Object.entries(changed).every(([key, value]) => this.state[key as keyof DownloadState] === value)) return;
    this.state = { ...this.state, ...changed };
    for (const listener of this.#listeners) listener();
  }

  /** The user waits for the core until the returned function is called. */
  need(): () => void {
    const need = {};
    this.#needs.add(need);
    this.update({ isNeeded: true });
    return () => {
      this.#needs.delete(need);
      this.update({ isNeeded: this.#needs.size > 0 });
    };
  }

  /** The user has left the place that needed the core. */
  forgetNeeds(): void {
    this.#needs.clear();
    this.update({ isNeeded: false });
  }
}

export const coreDownload = new CoreDownload();
