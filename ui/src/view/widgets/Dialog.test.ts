import { createRawSnippet, flushSync, mount, tick, unmount } from "svelte";
import { expect, onTestFinished, test, vi } from "vitest";
import Dialog from "./Dialog.svelte";

test("a close event that comes after the dialog has been removed is ignored", async () => {
  const target = document.createElement("div");
  const children = createRawSnippet(() => ({ render: () => "<p></p>" }));
  const component = mount(Dialog, { target, props: { open: false, title: "Keys", children } });
  flushSync();
  const dialog = target.querySelector("dialog")!;
  await unmount(component);
  await tick();
  expect(() => dialog.dispatchEvent(new Event("close"))).not.toThrow();
});

test("a dialog closes when the element around it is hidden", async () => {
  let notify = (): void => {};
  const Original = IntersectionObserver;
  class Observer extends Original {
    constructor(callback: () => void) {
      super(callback);
      notify = callback;
    }
  }
  vi.stubGlobal("IntersectionObserver", Observer);
  onTestFinished(() => void vi.stubGlobal("IntersectionObserver", Original));
  const target = document.createElement("div");
  const children = createRawSnippet(() => ({ render: () => "<p></p>" }));
  const component = mount(Dialog, { target, props: { open: true, title: "Keys", children } });
  flushSync();
  const dialog = target.querySelector("dialog")!;
  flushSync(notify);
  expect(dialog.open).toBe(true);
  dialog.getClientRects = () => [] as unknown as DOMRectList;
  flushSync(notify);
  expect(dialog.open).toBe(false);
  await unmount(component);
});
