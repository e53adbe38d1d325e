/** Starting the server's cluster afresh. The test has a server of its own, because others share a cluster. */
import { test } from "./devices";
import { expect, Playground } from "./playground";

test.use({ stores: 3 });

test("an operator starts the cluster afresh with the keyboard, after a question", async ({ device }) => {
  const page = await device();
  const playground = new Playground(page);
  await page.goto("./#live");
  await expect(playground.leader()).toHaveCount(1);
  await playground.ask("put city Oslo", "ok");

  const question = page.getByRole("dialog", { name: "Start afresh?" });
  await playground.badge("Live · operator").press("Enter");
  await playground.button("Start afresh").press("Enter");
  await question.getByRole("button", { name: "Cancel" }).press("Enter");
  await expect(playground.button("Start afresh")).toBeFocused();
  await page.keyboard.press("Escape");
  await playground.ask("get city", /Oslo/);

  await playground.badge("Live · operator").press("Enter");
  await playground.button("Start afresh").press("Enter");
  await question.getByRole("button", { name: "Delete all data" }).press("Enter");
  await expect(page.getByText("This is a new cluster.").first()).toBeVisible();
  await expect(playground.leader()).toHaveCount(1);
  await playground.ask("get city", /not found/);
});
