/** The search, with its real worker. FindTab.test.ts has the details. */
import { execFileSync } from "node:child_process";
import { expect, test, violations } from "./playground";

test("a question is found as on the command line, and can be stopped while the run plays", async ({ page, playground }) => {
  test.slow();
  const loaded: string[] = [];
  page.on("request", (request) => /tools-|finder|searchWorker/.test(request.url()) && loaded.push(request.url()));
  await playground.open();
  await playground.elect();
  expect(loaded).toEqual([]);

  await playground.fromPageMenu("Can this happen?");
  const dialog = page.getByRole("dialog", { name: "Can this happen?" });
  await expect(dialog.getByRole("textbox")).toBeFocused();
  expect(await violations(page, { part: "dialog[open]" })).toEqual([]);
  await dialog.getByRole("button", { name: "Can three stores lead at once?" }).click();
  const rows = page.getByRole("list", { name: "Commands of the find" }).getByRole("button");
  await expect(rows.last()).toContainText("true: three stores lead", { timeout: 120_000 });
  const native = execFileSync(
    "../bin/raftplay",
    ["sim", "find", "--paper", "--seed", "68", "--json", "--timeout", "1h", "three stores lead"],
    {
      encoding: "utf8",
    },
  );
  const { commands } = JSON.parse(native) as { commands: { command: string }[] };
  await expect(rows).toContainText([...commands.map(({ command }) => command), "true"]);
  expect(await violations(page, { part: "[role=tabpanel]" })).toEqual([]);
  await rows.last().click();
  await expect(playground.stores.getByRole("listitem", { name: /, leader, / })).toHaveCount(3);

  await playground.send("find two stores lead in the same term");
  await expect(playground.panel.getByText(/\d runs tried/)).toBeVisible({ timeout: 120_000 });
  await playground.send("crash S1");
  await expect(playground.stores.getByRole("listitem", { name: /^S1, down/ })).toBeVisible();
  await playground.panel.getByRole("button", { name: "Stop", exact: true }).click();
  await expect(playground.panel.getByText(/Stopped after [\d,]+ runs\. That does not prove/)).toBeVisible();

  // This is found at once, and takes minutes to shorten.
  await playground.send("find S5's term is 30");
  await expect(playground.panel.getByText(/commands so far/)).toBeVisible({ timeout: 120_000 });
  await playground.panel.getByRole("button", { name: "Stop", exact: true }).click();
  await expect(rows.last()).toContainText("true: S5's term is 30");
});
