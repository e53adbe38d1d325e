/** The examples of the help, on the cluster that a server runs itself. replace.spec.ts tries them on an attached one. */
import { test } from "./devices";
import { tryExamples } from "./helpExamples";
import { expect, Playground } from "./playground";

test.use({ stores: 3 });

test("every example that a live cluster offers runs, and a click on one that writes waits for Enter", async ({ device }) => {
  const playground = new Playground(await device());
  await playground.page.goto("./#live");
  await playground.leaderName();
  await playground.button("More controls").click();
  await playground.fromClusterMenu("Commands");
  await playground.button("put city Kyoto").click();
  await expect(playground.page.getByText("Press Enter to send")).toBeVisible();
  await playground.button("get city").click();
  await expect(playground.answers.getByRole("listitem")).toHaveText([/get city\s*not found/]);
  await playground.button("put city Kyoto").click();
  await playground.page.getByText("Press Enter to send").waitFor();
  await playground.page.keyboard.press("Enter");
  await expect(playground.newest()).toHaveText(/put city Kyoto\s*ok/);

  const sent = await tryExamples(playground);
  expect(sent).toEqual(expect.arrayContaining(["put city Kyoto", "balance keep", "latency 100ms S1 > S2", "clients registers 4 200/s"]));
});
