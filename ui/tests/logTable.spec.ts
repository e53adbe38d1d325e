import { expect, test, violations } from "./playground";

test("the table of logs closes and opens with a key, and arrow keys lead to its older entries and back", async ({ playground, page }) => {
  await page.setViewportSize({ width: 900, height: 768 });
  await playground.open();
  await playground.elect();
  for (const city of ["Kyoto", "Oslo", "Lima", "Rome", "Bern"]) await playground.run(`put city ${city}`, "ok");
  await playground.until("all stores have applied entry 6");
  await playground.button("Play").press("l");
  await expect(playground.logs).toBeHidden();
  await page.keyboard.press("l");
  const { logs } = playground;
  await expect(logs.getByRole("rowheader")).toHaveCount(5);
  // With terms only, all six entries fit.
  await expect(logs.getByRole("cell", { name: /Kyoto/ })).toHaveCount(5);
  await playground.button("Show commands").click();
  await expect(logs.getByRole("cell", { name: /Kyoto/ })).toHaveCount(0);
  expect(await violations(page, { part: "#logs-pane" })).toEqual([]);

  await expect(logs.locator('[tabindex="0"]')).toHaveCount(1);
  await logs.getByRole("cell", { name: /^Entry 6 on S1/ }).focus();
  for (const key of ["ArrowDown", "ArrowLeft", "ArrowLeft", "ArrowLeft", "ArrowLeft", "Enter"]) await page.keyboard.press(key);
  await expect(logs.getByRole("cell", { name: /^Entry 2 on S2, term 1: put city Kyoto; committed, applied, synced/ })).toBeFocused();
  await expect(page.getByRole("heading", { name: "Entry 2 on S2" })).toBeVisible();
  await playground.button("Follow the newest entries").click();
  await expect(logs.getByRole("cell", { name: /^Entry 6 on S1/ })).toBeVisible();
});
