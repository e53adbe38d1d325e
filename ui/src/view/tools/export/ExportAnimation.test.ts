import { expect, test } from "vitest";
import { alert, click, elect, fill, find, settle, textOf, usePage } from "../../../../tools/testing/page";

usePage();

const { dialogs } = await import("../../session/dialogs.svelte");
const { playback } = await import("../../session/playback");

async function openAnimation(): Promise<void> {
  dialogs.share = true;
  await settle();
  await click(find("radio", "Animation"));
  expect(alert()).toBe("");
}

test("a run in which no time has passed gets a hint, and no error", async () => {
  await openAnimation();
  expect(textOf()).toContain("No time has passed in this run yet.");
  expect(find("button", "Download animation")).toHaveProperty("disabled", true);
});

test("back at the start of a run, the animation shows what follows", async () => {
  await elect();
  await playback.seek(1);
  await openAnimation();
  expect(find("button", "Download animation")).toHaveProperty("disabled", false);
});

test("the stretch can be typed with a decimal comma", async () => {
  await elect();
  await openAnimation();
  await fill(find("textbox", "From (seconds)"), "0,5");
  expect(alert()).toBe("");
  await fill(find("textbox", "From (seconds)"), "soon");
  expect(alert()).toContain("Enter the time in seconds");
});
