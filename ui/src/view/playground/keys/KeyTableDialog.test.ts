import { fireEvent } from "@testing-library/dom";
import { expect, test } from "vitest";
import {
  ask,
  click,
  closeDialog,
  elect,
  fill,
  find,
  findAll,
  playOn,
  position,
  send,
  settle,
  textOf,
  usePage,
} from "../../../../tools/testing/page";

usePage();

const { dialogs } = await import("../../session/dialogs.svelte");
const { onScreen } = await import("../../session/onScreen.svelte");
const { playback } = await import("../../session/playback");

const dialog = (): HTMLElement => find("dialog", "Keys");
const valueField = (): HTMLTextAreaElement => dialog().querySelector("textarea")!;
/** Key, value and region of each row. */
const rows = (): string[] => [...dialog().querySelectorAll("tbody tr")].map((row) => [...row.children].slice(0, 3).map(textOf).join(" | "));

async function openTable(): Promise<void> {
  dialogs.keyTable = true;
  await settle();
}

async function save(text: string): Promise<void> {
  await fill(valueField(), text);
  fireEvent.submit(valueField().form!);
  await settle();
}

async function finishWrites(): Promise<void> {
  await click("Play until it is done");
  await playOn();
}

test("the table shows the instant on the screen as harmless text, and leaves the run where it is", async () => {
  await elect();
  await ask(String.raw`put <b>a</b> $'\xe2\x80\xaex\x00'; put city Kyoto`);
  const earlier = onScreen.seq;
  await ask("put city Oslo");
  await playback.seek(earlier);
  await settle();
  const before = position();
  await openTable();
  expect(rows()).toEqual([String.raw`<b>a</b> | $'\xe2\x80\xaex\x00' | #1`, "city | Kyoto | #1"]);
  await fill(find("textbox", "Keys that begin with"), "x");
  expect(textOf(dialog())).toContain("No key begins with x.");
  expect(position()).toBe(before);
  await closeDialog("Keys");
  await send("crash S1");
  await openTable();
  expect(textOf(dialog())).toMatch(/Region 1 (has no leader|is read from the disk of S1)/);
});

test("a change and a delete wait for time, can be undone, and do not overwrite a concurrent write", async () => {
  const long = "x".repeat(2_000);
  await elect();
  await ask(`put city Kyoto; put long ${long}`);
  await openTable();
  await click("Delete long");
  expect(textOf(dialog())).toContain("The run is paused, and a write needs time to pass.");
  await finishWrites();
  expect(rows()).toEqual(["city | Kyoto | #1"]);
  await click(find("button", "Undo", dialog()));
  await finishWrites();
  await click("Change long");
  expect(valueField().value).toBe(long);
  await save("short one");
  await finishWrites();
  expect(rows()).toEqual(["city | Kyoto | #1", 'long | "short one" | #1']);

  await send("put city Oslo");
  await click("Change city");
  await save("Lima");
  await finishWrites();
  expect(textOf(dialog())).toContain("Did not write city. Its value has become Oslo meanwhile.");
  expect(rows()[0]).toBe("city | Oslo | #1");
});

test("a value that is too large to load is neither written back nor deleted without a warning", async () => {
  await elect();
  await ask(`put huge ${"x".repeat(30 << 10)}`);
  await openTable();
  await click("Delete huge");
  expect(textOf(dialog())).toContain("cannot change this one, nor restore it after a delete");
  expect([valueField().readOnly, findAll("button", "Save", dialog())]).toEqual([true, []]);
  await click("Delete permanently");
  await finishWrites();
  expect([rows(), findAll("button", "Undo", dialog())]).toEqual([[], []]);
});

test.each([
  { when: "before", reason: "The value has changed since it was listed." },
  { when: "after", reason: "Its value has become" },
])("a value that is too large to load stays if its end changes just $when the deletion is sent", async ({ when, reason }) => {
  const beginning = "x".repeat(30 << 10);
  await elect();
  await ask(`put huge ${beginning}1`);
  await openTable();
  await click("Delete huge");
  await (when === "before" ? ask : send)(`put huge ${beginning}2`);
  await click("Delete permanently");
  if (when === "after") await finishWrites();
  expect(textOf(dialog())).toContain(`Did not delete huge. ${reason}`);
  expect(rows()).toHaveLength(1);
});

test("an empty value is not absent, in a condition or in an undo", async () => {
  await elect();
  await ask(`put empty ""`);
  await ask(`put empty wrong if absent empty`);
  await ask(`put missing wrong if missing = ""`);
  await ask(`put other right if empty = $''`);
  await openTable();
  await click("Delete empty");
  await finishWrites();
  expect(rows()).toEqual(["other | right | #1"]);
  await click(find("button", "Undo", dialog()));
  await finishWrites();
  expect(rows()).toEqual(['empty | "" | #1', "other | right | #1"]);
});
