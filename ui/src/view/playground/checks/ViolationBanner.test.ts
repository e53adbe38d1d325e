import { expect, test } from "vitest";
import { alert, ask, click, elect, find, findAll, items, playOn, send, tab, textOf, usePage } from "../../../../tools/testing/page";

usePage();

test("a planted bug causes a violation that pauses the run, and the banner leads to its evidence", async () => {
  await click("New run");
  await click(find("checkbox", /^No fsync/));
  await click(find("checkbox", /^Stop at a violation/));
  await click("Start run");
  await click("Pause");
  await elect();
  expect(await ask("put city Kyoto")).toContain("ok");
  await click("Play");
  await send("crash S1");
  await playOn();

  expect(alert()).toMatch(/^Violation of /);
  expect(findAll("button", "S1", find("region", "Violation"))).toHaveLength(1);
  const [evidence] = findAll("button", undefined, find("list", "Related events"));
  const words = textOf([...evidence.querySelectorAll("span")].at(-1));
  await click(evidence);
  await click("Show details");
  expect(textOf(find("region", /^Event \d/))).toContain(words);
  expect(evidence.getAttribute("aria-current")).toBe("true");
  await tab("Events");
  expect(items("Events")[0]).toContain(words);

  // A hidden violation can be shown again, even though the run is now at an earlier event.
  await click("Hide the violation");
  expect(findAll("region", "Violation")).toEqual([]);
  await click(/^\d+ violations?$/);
  expect(findAll("region", "Violation")).toHaveLength(1);
  await click("Broken Raft: No fsync");
  expect(textOf(find("dialog", "Planted bugs"))).toContain("never syncs its disk");
});
