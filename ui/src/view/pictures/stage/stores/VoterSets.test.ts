import { expect, test } from "vitest";
import { ask, click, elect, findAll, stores, tab, until, usePage } from "../../../../../tools/testing/page";

usePage();

test("a joint configuration stays until it is left, and the stage shows both halves", async () => {
  const halves = (): (string | null)[] => findAll("img", /voters/).map((half) => half.getAttribute("aria-label"));
  await elect();
  expect(await ask("change add S6 remove S2 --explicit")).toContain("joint: old S1, S2, S3, S4, S5");
  expect(halves()).toEqual(["old voters: S1, S2, S3, S4, S5; 3 needed", "new voters: S1, S3, S4, S5, S6; 3 needed"]);
  expect(await ask("add S7")).toContain("joint");
  await tab("Regions");
  await click("Leave the joint configuration");
  await until("5 s pass");
  expect(stores()).toContain("S2, no peer of region 1");
  expect(halves()).toEqual([]);
});
