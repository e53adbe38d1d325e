import { fireEvent } from "@testing-library/dom";
import { expect, test } from "vitest";
import { ask, click, elect, find, findAll, send, settle, tab, textOf, until, usePage } from "../../../../tools/testing/page";
import { preferences } from "../../session/preferences.svelte";

usePage();

const selectedTab = () => findAll("tab").find((one) => one.getAttribute("aria-selected") === "true")!.id;
const notices = () => textOf(find("region", "Notices"));

test("a region that loses its leader changes no tab, and one click shows it", async () => {
  await elect();
  await ask("split m");
  await until("3 s pass");
  await ask("#2 transfer S4");
  await until("1 s passes");
  await ask("get a");
  expect(notices()).toBe("");

  await send("crash S4");
  expect(selectedTab()).toBe("tab-events");
  expect(notices()).toContain("1 region has no leader");
  await click("Show region 2");
  expect(textOf(find("region", "Regions"))).toMatch(/^Region 2 .*leader none/);
  expect(notices()).toBe("");
});

test("closing the details of a store returns to the tab before", async () => {
  await tab("Faults");
  await click(/^S2, /);
  expect(selectedTab()).toBe("tab-details");
  await click("Close details");
  expect(selectedTab()).toBe("tab-faults");
});

test("a selected event stays in its list, and the arrival of a refusal has its reason", async () => {
  await elect();
  await send("crash S5");
  await ask("put a 1");
  await send("crash S1");
  await until("1530 ms pass");
  await send("restart S5");
  await send("timeout S5");
  preferences.setEventGroups(new Set(["messages"]));
  await until("70 ms pass");

  await click(findAll("button", /S5 receives .*refused/)[0]);
  expect(selectedTab()).toBe("tab-events");
  await click("Why?");
  expect(textOf(find("tabpanel"))).toMatch(/log is behind/);
});

test("Escape closes Quorum, also without a selection", async () => {
  await click("Quorum", "Menu");
  expect(selectedTab()).toBe("tab-details");
  fireEvent.keyDown(document.body, { key: "Escape" });
  await settle();
  expect(selectedTab()).toBe("tab-events");
});
