import { expect, it } from "vitest";
import type { Peer, Store } from "../../state/state";
import { describeMoreKeys, describeStopped } from "./stores";

it("says at least how many keys there are, if the store has stopped counting", () => {
  const more = (keysTotal: number, hasMoreKeys: boolean) => describeMoreKeys({ keysTotal, hasMoreKeys } as Peer, 60);
  expect(more(9997, false)).toBe("and 9,937 more");
  expect(more(4000, true)).toBe("and at least 3,940 more");
  expect(more(60, true)).toBe("and perhaps more");
  expect(more(60, false)).toBe("");
});

it("says of a real store only that it is silent, and since when", () => {
  const stopped = (store: Partial<Store>) => describeStopped(store as Store, new Date(2020, 0, 3).getTime() * 1000);
  expect(stopped({ silentSinceMicros: new Date(2020, 0, 2, 14, 2, 11).getTime() * 1000 })).toBe(
    "It has not answered since 2020-01-02 14:02:11.",
  );
  expect(stopped({ silentSinceMicros: 0 })).toBe("It does not answer.");
  expect(stopped({ silentSinceMicros: 0, retired: true })).toMatch(/^It is retired/);
});
