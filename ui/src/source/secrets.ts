/**
 * Keeps what the next user of a computer must not get: tokens, and a teacher's class. A secret outlasts a reload, and nothing else.
 *
 * sessionStorage alone cannot do that, because browsers restore it with a closed tab, and may then report a reload. So secrets are only in
 * memory. A page that ends leaves them in sessionStorage with the time, and the next page removes them. It uses them only if it was
 * already loading at that time. That is so in a reload, however slow the network is, and never in a tab that was closed in between.
 * A tab that crashes or is discarded leaves nothing.
 */
import { tabStorage } from "./storage";

/** By name. The values consist of JSON. */
export const secrets = new Map<string, unknown>();

/** Each secret has an entry of its own, so that one that is too large for the storage does not take the others with it. */
const prefix = "raftplay.secret.";
/** Version 0.4 left its tokens under these keys for good. */
const oldTokenPrefix = "raftplay.live.token.";
/** Browsers blur their clocks, and may end one page just before they start the next. */
const gapMillisMax = 500;

interface Left {
  readonly leftMillis: number;
  readonly value: unknown;
}

/** Is called once, when the page starts. */
export function keepSecretsOverReloads(reload: () => void): void {
  takeOver(Date.now() - performance.now());
  addEventListener("pagehide", () => {
    // The order is by size, so that the small ones find room.
    const texts = [...secrets].map(([name, value]) => [prefix + name, JSON.stringify({ leftMillis: Date.now(), value } satisfies Left)]);
    for (const [key, text] of texts.sort((a, b) => a[1].length - b[1].length)) tabStorage.set(key, text);
  });
  // Back can return to a page that the browser has kept in memory, with all that it had done with its secrets.
  addEventListener("pageshow", ({ persisted }) => {
    if (!persisted || secrets.size === 0) return;
    takeOver(Infinity);
    reload();
  });
}

/** beganMillis: when this page began to load. */
function takeOver(beganMillis: number): void {
  secrets.clear();
  for (const key of tabStorage.keys()) {
    if (key.startsWith(prefix)) {
      const { leftMillis = 0, value } = tabStorage.json<Left>(key);
      if (beganMillis <= leftMillis + gapMillisMax) secrets.set(key.slice(prefix.length), value);
    }
    if (key.startsWith(prefix) || key.startsWith(oldTokenPrefix)) tabStorage.set(key, "");
  }
}
