/** The data on the stage: values, the client, and the sides of a partition. */
import { readFileSync } from "node:fs";
import { expect, test, violations } from "./playground";

test("stores that are cut off keep their old value, the client shows a stale answer, and a picture has all of it", async ({
  playground,
  page,
}) => {
  await playground.open();
  const store = (name: string, city: string) =>
    playground.stage.getByRole("button", { name: new RegExp(`^${name} on the stage.*city = ${city}`) });
  expect(await playground.elect()).toBe("S1");
  await playground.order("put city Kyoto");
  await expect(playground.client("You, put city Kyoto, no answer yet, waiting for S1")).toBeVisible();
  await playground.until("city = Kyoto on all stores");

  await playground.order("partition S1 S2");
  await expect(playground.stage.getByRole("img", { name: "Network partition: S1, S2 | S3, S4, S5" })).toBeVisible();
  await playground.order("@S1 put city Oslo");
  await playground.until("another store leads");
  await playground.order("put city Lima");
  await playground.until("city = Lima on three stores");
  await expect(store("S2", "Kyoto")).toBeVisible();
  await expect(store("S5", "Lima")).toBeVisible();
  await playground.run("@S2 get city --stale", "Kyoto");
  const client = playground.client("You, @S2 get city --stale, Kyoto, Stale: Lima was confirmed");
  await expect(client).toBeVisible();
  expect(await violations(page, { part: "main" })).toEqual([]);

  await playground.button("Share").click();
  const dialog = page.getByRole("dialog", { name: "Share this run" });
  await dialog.getByText("Picture", { exact: true }).click();
  await dialog.getByRole("textbox", { name: "Caption" }).fill("Cut off from the majority, S1 cannot commit Oslo, and S2 still has Kyoto");
  const download = async (format: string) => {
    await dialog.getByRole("combobox", { name: "Format" }).selectOption(format);
    const started = page.waitForEvent("download");
    await dialog.getByRole("button", { name: "Download picture" }).click();
    return started;
  };
  // This is also a picture of the README, which only changes on request.
  if (process.env.RAFTPLAY_PICTURE !== undefined) {
    await dialog.getByRole("combobox", { name: "Colours" }).selectOption("Light");
    await (await download("PNG")).saveAs("../docs/stage.png");
  }
  const svg = readFileSync(await (await download("SVG")).path(), "utf8");
  for (const text of [">network partition<", ">Kyoto<", ">Lima<", ">Oslo<", "Stale: "]) expect(svg).toContain(text);
  await page.keyboard.press("Escape");

  await client.press("Enter");
  await playground.button("Follow your last command").click();
  await expect(playground.panel.getByRole("heading", { name: /^Why did this take/ })).toBeVisible();
});
