import { fireEvent } from "@testing-library/dom";
import { expect, test } from "vitest";
import { click, elect, find, leaders, send, settle, textOf, until, usePage } from "../../../../../tools/testing/page";

usePage();

const slider = (): HTMLElement => find("slider", "Position in the run");
const spoken = (): string | null => slider().getAttribute("aria-valuetext");

/** The texts of the strip, with its description and its tooltip. */
const texts = (): string => textOf(slider().parentElement!);

async function pointAt(clientX: number): Promise<void> {
  fireEvent.pointerMove(slider(), { pointerType: "mouse", clientX });
  await settle();
}

test("the slider names the leader on the stage, also at the newest event and between events of the same time", async () => {
  await elect();
  expect(spoken()).toMatch(/, S1 leads term 1$/);
  await send("crash S1");
  expect(spoken()).toMatch(/, no leader$/);
  await click(find("radio", "In detail"));
  await click("Previous event");
  expect(leaders()).toEqual(["S1"]);
  expect(spoken()).toMatch(/, S1 leads term 1$/);
});

test("the tooltip does not take the end of the run for the end of a leadership", async () => {
  // Without a layout, the strip has this width. A run of exactly two seconds fills it.
  const width = 1100;
  await until("2 s pass");
  await send("crash S5");
  await expect.poll(texts, { timeout: 120_000 }).toContain("1 change of leader, 1 fault");
  await pointAt(1);
  expect(texts()).toMatch(/No leader(?! is known)/);
  await pointAt(width - 1);
  expect(texts()).toContain("S1 leads term 1");
  await pointAt(width);
  expect(texts()).not.toContain("No leader");
});
