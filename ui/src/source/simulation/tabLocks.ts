/** Names that a tab holds until it is closed. Browsers have locks only over https and on localhost; elsewhere, the tabs ask each other. */

/** A tab that is frozen, or busy for longer, does not answer. */
const answerMillisMax = 700;

const own = new Set<string>();
const tabs = navigator.locks ? null : new BroadcastChannel("raftplay.locks");
tabs?.addEventListener("message", ({ data }) => data === null && tabs.postMessage([...own]));

/** What all tabs hold, this one included. */
export async function heldNames(): Promise<ReadonlySet<string | undefined>> {
  if (!tabs) return new Set((await navigator.locks.query()).held?.map((lock) => lock.name));
  const held = new Set(own);
  const add = ({ data }: MessageEvent<string[] | null>): void => data?.forEach((name) => held.add(name));
  tabs.addEventListener("message", add);
  tabs.postMessage(null);
  await new Promise((resolve) => setTimeout(resolve, answerMillisMax));
  tabs.removeEventListener("message", add);
  return held;
}

/** Resolves with false if a tab holds the name already. */
export async function claim(name: string): Promise<boolean> {
  if (tabs) return !(await heldNames()).has(name) && own.add(name).has(name);
  return new Promise((resolve) => {
    void navigator.locks.request(name, { ifAvailable: true }, (lock) => {
      resolve(lock !== null);
      return lock && new Promise(() => {});
    });
  });
}
