/** The data on the stage: values, the client, and the sides of a partition. */
import { readFileSync } from "node:fs";
import { expect, test, violations } from "./playground";

test("a store that is cut off keeps its old value, the client shows its stale answer, and a picture has all of it", async ({
  playground,
  page,
}) => {
  await playground.open();
  await playground.setSpeed(9);
  const leader = await playground.leaderName();
  const cutOff = leader === "S2" ? "S3" : "S2";
  const store = (name: string, city: string) =>
    playground.stage.getByRole("button", { name: new RegExp(`^${name} on the stage.*city = ${city}`) });
  await playground.ask("put city Kyoto", "ok");
  await expect(store(cutOff, "Kyoto")).toBeVisible();

  await playground.order(`partition ${cutOff}`);
  await expect(playground.stage.getByRole("img", { name: new RegExp(`^Network partition: .*\\| ${cutOff}$`) })).toBeVisible();
  await playground.ask("put city <b>Lima", "ok");
  await expect(store(leader, "<b>Lima")).toBeVisible();
  await playground.ask(`@${cutOff} get city --stale`, "Kyoto");
  const client = playground.client(`You, @${cutOff} get city --stale, Kyoto, Stale: <b>Lima was already confirmed`);
  await expect(client).toBeVisible();
  await playground.pause();
  expect(await violations(page, { part: "main" })).toEqual([]);

  await playground.button("Share").click();
  const dialog = page.getByRole("dialog", { name: "Share this run" });
  await dialog.getByText("Picture", { exact: true }).click();
  await dialog.getByRole("combobox", { name: "Format" }).selectOption("SVG");
  const download = page.waitForEvent("download");
  await dialog.getByRole("button", { name: "Download picture" }).click();
  const svg = readFileSync(await (await download).path(), "utf8");
  for (const text of [">network partition<", ">Kyoto<", ">&lt;b&gt;Lima<", "Stale: "]) expect(svg).toContain(text);
  await page.keyboard.press("Escape");

  await client.press("Enter");
  await expect(
    page.getByRole("complementary", { name: "Inspector and events" }).getByRole("heading", { name: /^Why did this take/ }),
  ).toBeVisible();
});
