import { fireEvent } from "@testing-library/dom";
import { expect, test } from "vitest";
import { settle, textOf, usePage } from "../../../../tools/testing/page";
import { crashStore } from "../../../model/actions/builders";

usePage();

const { presenting } = await import("../../session/navigation/presenting.svelte");
const { commands } = await import("../../session/commands");
const { notices } = await import("../../session/notices.svelte");

test("errors outlast actions and later notices, and a slide shows each in turn", async () => {
  notices.error(() => "First error.");
  notices.error(() => "Second error.");
  for (const storeId of [77, 78]) await commands.act(crashStore(storeId));
  expect(notices.all).toHaveLength(3);
  await commands.act(crashStore(1));
  presenting.enter();
  await settle();
  notices.inform(() => "News.");
  for (const sentence of ["Second error.", "First error.", "News."]) {
    await settle();
    expect(textOf(document.querySelector(".slide h1")!)).toBe(sentence);
    fireEvent.keyDown(document.body, { key: "PageUp" });
  }
  presenting.leave();
});
