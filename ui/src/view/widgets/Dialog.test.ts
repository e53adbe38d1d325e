import { createRawSnippet, flushSync, mount, tick, unmount } from "svelte";
import { expect, test } from "vitest";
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
