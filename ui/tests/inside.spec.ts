import { expect, test, violations } from "./playground";

test("a store opens with a key, shows a callback forwards and backwards, gives the focus back, and has an address", async ({
  playground,
  page,
}) => {
  await playground.open();
  const leader = await playground.elect();
  await playground.order("put city Kyoto");
  await playground.button("Tick").focus();
  await page.keyboard.press("i");
  const inside = page.getByRole("region", { name: `Inside ${leader}` });
  await expect(inside).toBeFocused();
  const callbacks = inside.getByRole("button", { name: /^Callbacks: / });
  await expect(callbacks).toHaveAccessibleName(/put city Kyoto (waits for entry 2|gets its index)/);
  await callbacks.focus();
  await expect(inside.getByText("ApplyDelegate::find_pending")).toBeVisible();
  expect(await violations(page, { part: ".inside", colours: true })).toEqual([]);

  await page.keyboard.press("Shift+ArrowRight");
  await expect(callbacks).toHaveAccessibleName(/put city Kyoto was called back at .*: ok/);
  await page.keyboard.press("ArrowLeft");
  await expect(callbacks).toHaveAccessibleName(/put city Kyoto (waits|gets)/);

  await page.keyboard.press("Escape");
  await expect(page.getByRole("group", { name: "Stores and links" })).toBeVisible();
  await expect(playground.button("Tick")).toBeFocused();
  await expect(page).not.toHaveURL(/inside/);

  await page.keyboard.press("i");
  await expect(page).toHaveURL(new RegExp(`#inside/${leader}$`));
  await page.reload();
  await expect(callbacks).toHaveAccessibleName(/put city Kyoto (waits|gets)/);
  await expect(page).toHaveURL(new RegExp(`#inside/${leader}$`));
});
