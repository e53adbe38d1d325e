/**
 * Lets the tabs of a browser agree on which of them has what. There are two protocols, because a frozen tab has to keep one thing and lose
 * the other. A lock is for a stored run, which others delete once nobody has it, so it lasts until its tab is closed. A claim is for a place
 * in a class, which cannot wait, so it passes to another tab if its own does not answer.
 *
 * A tab from before an upgrade may still be open, so the names of locks, the channels and the messages must not change.
 */

/** A tab that is frozen, or busy for longer, does not answer. */
const answerMillisMax = 700;

const ownLocks = new Set<string>();
/** Browsers have locks only over https and on localhost. Elsewhere, the tabs ask each other with null, and answer with their locks. */
let lockChannel: BroadcastChannel | undefined;

/** What all tabs have locked, this one included. */
export async function lockedNames(): Promise<ReadonlySet<string | undefined>> {
  if (navigator.locks) return new Set((await navigator.locks.query()).held?.map((lock) => lock.name));
  const tabs = (lockChannel ??= new BroadcastChannel("raftplay.locks"));
  tabs.onmessage = ({ data }) => data === null && tabs.postMessage([...ownLocks]);
  const held = new Set(ownLocks);
  const add = ({ data }: MessageEvent<string[] | null>): void => data?.forEach((name) => held.add(name));
  tabs.addEventListener("message", add);
  tabs.postMessage(null);
  await new Promise((resolve) => setTimeout(resolve, answerMillisMax));
  tabs.removeEventListener("message", add);
  return held;
}

/** Resolves with false if a tab has locked the name already. */
export async function lock(name: string): Promise<boolean> {
  if (!navigator.locks) return !(await lockedNames()).has(name) && ownLocks.add(name).has(name);
  return new Promise((resolve) => {
    void navigator.locks.request(name, { ifAvailable: true }, (granted) => {
      resolve(granted !== null);
      return granted && new Promise(() => {});
    });
  });
}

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
