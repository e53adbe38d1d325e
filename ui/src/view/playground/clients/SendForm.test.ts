import { expect, test } from "vitest";
import { alert, click, elect, fill, find, findAll, items, playOn, stores, textOf, usePage } from "../../../../tools/testing/page";

usePage();

async function sendAndWait(): Promise<string> {
  await click("Send");
  await click("Play until it is answered");
  await playOn();
  return items("Responses")[0];
}

test("two clicks write a value and two read it, and each write suggests another one", async () => {
  await elect();
  await click("Write");
  expect(textOf(find("dialog", "Send a command"))).toContain("The same as typing: put city Kyoto");
  expect(await sendAndWait()).toMatch(/^put city Kyoto\s*ok/);
  await click("Write");
  expect(await sendAndWait()).toMatch(/^put city Oslo\s*ok/);
  await click("Read");
  expect(await sendAndWait()).toMatch(/^get city\s*Oslo/);
});

test("the card You sends a seek or a delete, to a chosen store too", async () => {
  await elect();
  for (const [verb, receiver, response] of [
    ["Seek", "The leader", /^seek city\s*no/],
    ["Delete", "S2", /^@S2 delete city\s*not leader/],
  ] as const) {
    find("button", /^Client on the stage/).dispatchEvent(new MouseEvent("click", { bubbles: true }));
    await expect.poll(() => findAll("radio", verb), { timeout: 120_000 }).toHaveLength(1);
    await click(find("radio", verb));
    await click(find("radio", receiver));
    await click("Send");
    for (const wait of findAll("button", "Play until it is answered")) await click(wait);
    await playOn();
    expect(items("Responses")[0]).toMatch(response);
  }
});

test("the form says why it cannot be sent", async () => {
  await click("Write");
  await fill(find("textbox", "Key"), "");
  expect(alert()).toContain("A key cannot be empty");
  expect(find("button", "Send")).toHaveProperty("disabled", true);
});

test("a click sends an example of the help, and the examples follow the cluster", async () => {
  await elect();
  await click("Commands", "Cluster");
  expect(findAll("button", "restart S2")).toEqual([]);
  await click("crash S2");
  expect(stores()[1]).toMatch(/^S2, down/);
  await click("restart S2");
  expect(stores()[1]).toMatch(/^S2, follower/);
});
