import { afterEach, expect, test, vi } from "vitest";

afterEach(() => vi.unstubAllGlobals());

test("without the browser's locks, as on plain http, a tab cannot take what another one holds", async () => {
  vi.stubGlobal("navigator", {});
  const channels: BroadcastChannel[] = [];
  vi.stubGlobal(
    "BroadcastChannel",
    class extends BroadcastChannel {
      constructor(name: string) {
        super(name);
        channels.push(this);
      }
    },
  );
  // Time passes only once the other tabs have answered.
  const wait = vi.spyOn(globalThis, "setTimeout").mockImplementation(((call: () => void) => {
    const asking = channels.at(-1)!;
    if (channels.length === 1) call();
    else asking.addEventListener("message", () => call(), { once: true });
  }) as never);
  const openTab = (name: string) => import(/* @vite-ignore */ `./tabs.ts?${name}`) as Promise<typeof import("./tabs")>;

  expect(await (await openTab("first")).lock("run 1")).toBe(true);
  const duplicate = await openTab("duplicate");
  expect(await duplicate.lock("run 1")).toBe(false);
  expect(await duplicate.lock("run 2")).toBe(true);
  expect([...(await duplicate.lockedNames())].sort()).toEqual(["run 1", "run 2"]);
  channels.shift()!.close();
  expect(await duplicate.lock("run 1"), "the run of a closed tab").toBe(true);
  channels[0].close();
  wait.mockRestore();
});
