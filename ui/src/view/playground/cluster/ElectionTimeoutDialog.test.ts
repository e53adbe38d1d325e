import { expect, test } from "vitest";
import { alert, click, fill, find, settle, usePage } from "../../../../tools/testing/page";

usePage();

const { dialogs } = await import("../../session/dialogs.svelte");

test("ticks that can be read in two ways are asked about", async () => {
  dialogs.timeoutStoreId = 1;
  await settle();
  await fill(find("textbox", "Timeout in ticks"), "1.000");
  await click(/^Set/);
  expect(alert()).toContain("Does 1.000 mean 1 or 1000?");
});
