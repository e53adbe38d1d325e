import { fireEvent } from "@testing-library/dom";
import { expect, test } from "vitest";
import { click, elect, find, findAll, send, settle, textOf, usePage } from "../../../../tools/testing/page";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";

usePage();

async function detailsOf(id: number): Promise<string> {
  panels.inspect({ kind: "message", id });
  await settle();
  return textOf(find("tabpanel", /^Details/));
}

test("the details of a reversed vote name its original, which is not called lost", async () => {
  await elect();
  await send("crash S1");
  const findVote = () => findAll("button", /yes, my vote$/).at(0);
  while (!findVote()) await click("Next message");
  const original = Number(findVote()!.dataset.messageId);
  fireEvent.keyDown(findVote()!, { key: "Enter" });
  await settle();
  await click(find("menuitem", /^Reverse the vote/));

  expect(await detailsOf(onScreen.cluster.messages.at(-1)!.id)).toMatch(new RegExp(`reversal of ?message ${original}`, "i"));
  const details = await detailsOf(original);
  expect(details).toMatch(/reversed ?[\d.]+ s, after/i);
  expect(details).not.toMatch(/lost/i);
});

test("a message is not on its way before it is sent", async () => {
  await elect();
  await send("put city Lima");
  const { id } = onScreen.cluster.messages.at(-1)!;
  expect(await detailsOf(id)).toMatch(/status ?arrives in/i);
  await click("First event");
  expect(await detailsOf(id)).toMatch(/status ?not sent yet/i);
});
