import { fireEvent } from "@testing-library/dom";
import { expect, test } from "vitest";
import {
  alert,
  choose,
  click,
  elect,
  fill,
  find,
  findAll,
  items,
  leaders,
  send,
  settle,
  stores,
  tab,
  until,
  usePage,
} from "../../../../tools/testing/page";

usePage();

test("after a crash of the leader another one is elected, which the old one follows", async () => {
  await elect();
  await choose("S1", "Crash");
  expect(stores()[0]).toMatch(/^S1, down/);
  await until("another store leads");
  expect(leaders()).toEqual([expect.stringMatching(/S[2-5]/)]);
  await click("S1 is down Restart");
  expect(stores()[0]).toMatch(/^S1, follower/);
});

test("a store's menu pauses and resumes it", async () => {
  await elect();
  await tab("Faults");
  await choose("S2", "Pause");
  expect(stores()[1]).toMatch(/^S2, follower, .*paused$/);
  expect(findAll("button", /^S2 on the stage.*paused/)).toHaveLength(1);
  await choose("S2", "Resume");
  expect(items("Faults")).toEqual([]);
});

test("an arrow key opens the submenu for a store's clock, and the list of faults corrects it", async () => {
  await elect();
  await tab("Faults");
  await choose("S3");
  find("menuitem", "Clock").focus();
  fireEvent.keyDown(document.activeElement!, { key: "ArrowRight" });
  await settle();
  expect(document.activeElement).toBe(find("menuitem", "Run at 2×"));
  await click(find("menuitem", "Run at 2×"));
  expect(items("Faults")).toEqual([expect.stringMatching(/^S3's clock runs at 2×/)]);
  expect(findAll("button", /^S3 on the stage.*clock 2×/)).toHaveLength(1);
  await send("clock S3 +5s");
  expect(items("Faults")).toEqual([expect.stringMatching(/^S3's clock runs at 2× and is 5 s ahead/)]);
  await click(/^Correct/);
  expect(items("Faults")).toEqual([]);
});

test("an election timeout is set by hand", async () => {
  await elect();
  await choose("S2", "Set election timeout…");
  const field = find("textbox", undefined, find("dialog", "Election timeout of S2"));
  await fill(field, "0");
  await click("Set");
  expect(alert()).toContain("whole number of ticks");
  await fill(field, "50");
  await click("Set");
  expect(findAll("dialog", "Election timeout of S2")).toEqual([]);
  expect(items("Events").join()).toContain("S2's election timeout is set to 50 ticks");
});

test.each([
  ["Escape", (button: HTMLElement) => fireEvent.keyDown(button, { key: "Escape" })],
  ["a press elsewhere", () => fireEvent.pointerDown(document.body)],
])("%s closes a store's menu, even one that is still being loaded", async (_, dismiss) => {
  const button = find("button", "Actions for S2");
  for (const isLoaded of [false, true]) {
    button.click();
    if (isLoaded) await settle();
    expect(findAll("menu")).toHaveLength(isLoaded ? 1 : 0);
    dismiss(button);
    await settle();
    expect(findAll("menu")).toEqual([]);
  }
});
