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

test("the disk lists the batch of a split, follows the run, and gives the focus back", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.run(`put city ${"x".repeat(100)}`, "ok");
  await playground.button("Tick").focus();
  await page.keyboard.press("i");
  const disk = page.getByRole("button", { name: /^Disk: / });
  await disk.press("Enter");
  const batch = page.getByRole("region", { name: "Write batch" });
  await expect(batch).toBeFocused();
  await expect(batch).toContainText("The disk is idle. This is the last batch that it wrote");
  await expect(batch).toContainText(/user key city\s*x{64}… \(36 B more\), revision 2/);

  await playground.run("split m", "ok");
  await expect(batch).toContainText(/record of region 1\s*up to m; epoch 2\.1; voters S1, S2, S3, S4, S5/);
  await expect(batch).toContainText(/record of region 2\s*from m on/);
  await expect(batch).toContainText(/delete\s*reserved id of region 2/);
  expect(await violations(page, { part: ".inside", colours: true })).toEqual([]);

  await batch.press("ArrowLeft");
  await batch.press("ArrowLeft");
  await expect(batch).toContainText("The disk has been working on this batch");
  await batch.press("Escape");
  await expect(batch).toBeHidden();
  await expect(disk).toBeFocused();
});
