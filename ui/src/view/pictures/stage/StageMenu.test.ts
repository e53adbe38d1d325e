import { fireEvent } from "@testing-library/dom";
import { expect, test } from "vitest";
import { click, elect, find, findAll, send, settle, usePage } from "../../../../tools/testing/page";

usePage();

test("a message's menu closes once the message is gone, and leaves the focus on the stage", async () => {
  await elect();
  await send("put city Lima");
  const [append] = findAll("button", /append #2 Lima$/);
  fireEvent.keyDown(append, { key: "Enter" });
  await settle();
  expect(findAll("menuitem", /^Drop/)).toHaveLength(1);
  while (append.isConnected) await click("Next message");
  expect(findAll("menuitem")).toEqual([]);
  expect(find("group", "Cluster").contains(document.activeElement)).toBe(true);
});
