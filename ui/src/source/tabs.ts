/**
 * Lets the tabs of a browser agree on which of them has a place in a class. That cannot wait, so a claim passes to another tab if its own
 * does not answer. A tab from before an upgrade may still be open, so the channels and the messages must not change.
 */

/** A tab is a device, or wants to be one. Of several tabs that want the same, that with the lowest rank gets it. */
interface Claim {
  readonly device: string;
  readonly rank: number;
}

/** The key in sessionStorage that says which device the store of a tab is. */
export const storeDeviceKey = "raftplay.store";

/** A tab has at most one claim on a channel. */
export class TabClaims {
  readonly #tabs: BroadcastChannel;
  #claim: Claim | null = null;
  #lose = (): void => {};

  constructor(channel: string) {
    this.#tabs = new BroadcastChannel(channel);
    this.#tabs.onmessage = ({ data: other }: MessageEvent<Claim>) => {
      if (other.device !== this.#claim?.device) return;
      if (other.rank < this.#claim.rank) this.#lose();
      else if (other.rank > this.#claim.rank) this.#tabs.postMessage(this.#claim);
    };
  }

  /** lose is called if another tab has a better claim, now or later. */
  claim(device: string, rank: number, lose: () => void = () => {}): void {
    this.#claim = { device, rank };
    this.#lose = lose;
    this.#tabs.postMessage(this.#claim);
  }

  /** Claims a device, and reports whether no other tab has answered with a better claim. A frozen tab does not answer. */
  isFree(device: string, rank: number, waitMillis: number): Promise<boolean> {
    return new Promise((resolve) => {
      this.claim(device, rank + Math.random(), () => resolve(false));
      setTimeout(resolve, waitMillis, true);
    });
  }

  release(): void {
    this.#claim = null;
  }

  close(): void {
    this.#tabs.close();
  }
}
