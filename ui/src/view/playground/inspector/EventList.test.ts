import { expect, test } from "vitest";
import { click, find, findAll, items, playOn, send, textOf, until, usePage } from "../../../../tools/testing/page";

usePage();

test("playback stops at a condition, once or every time", async () => {
  await until("a store leads");
  expect(textOf()).toContain("paused: a store leads");
  expect(items("Pauses")).toEqual([]);

  await send("pause when S1 has crashed");
  expect(items("Pauses")[0]).toContain("Pauses when S1 has crashed");
  await click("Play");
  await send("crash S1");
  await playOn();
  expect(textOf()).toContain("paused: S1 has crashed");
  await click("Play");
  expect(findAll("button", "Pause")).toHaveLength(1);
  await click("Remove: S1 has crashed");
  expect(items("Pauses")).toEqual([]);
});

test("an event offers to pause when it happens again", async () => {
  await until("a store leads");
  await click(find("button", /so it leads term 1/, find("list", "Events")));
  await click("Pause when this happens again");
  expect(items("Pauses")[0]).toContain("Pauses when S1 leads");
});
