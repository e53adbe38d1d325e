import { expect, test } from "vitest";
import { click, closeDialog, elect, find, findAll, position, send, stores, tab, textOf, usePage } from "../../../../tools/testing/page";

usePage();

test("the check answers for the cluster as it is, says what would help, and leaves the run unchanged", async () => {
  await elect();
  for (const store of ["S1", "S2", "S4"]) await send(`crash ${store}`);
  const before = [position(), stores()];
  await tab("Faults");
  await click("Will it recover?");
  const dialog = find("dialog", "Will it recover?");
  expect(textOf(dialog)).toMatch(
    /No, not as things stand.*three of five voters are down \(S1, S2, S4\).*Yes, if S4 comes back.*available after/,
  );
  await click("Check another quorum");
  expect(textOf(dialog)).toMatch(/Yes, if S\d/);
  await closeDialog("Will it recover?");
  expect([position(), stores()]).toEqual(before);
  expect(findAll("dialog", "Will it recover?")).toEqual([]);
  await send("recover");
  expect(findAll("dialog", "Will it recover?")).toHaveLength(1);
});
