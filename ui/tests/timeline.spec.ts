import { expect, test } from "./playground";

test.use({ everythingOpen: true });

test("the overview shows the whole run and goes to any instant, by mouse and by keyboard", async ({ playground, page }) => {
  await playground.open();
  const first = await playground.elect();
  await playground.order(`crash ${first}`);
  await playground.until("another store leads");
  // The rest of the last step.
  await playground.until("1 ms pass");
  const overview = page.getByRole("slider", { name: "Position in the run" });
  await expect(overview).toHaveAccessibleDescription(/^The run has 2 changes of leader, 1 fault, /);
  const last = await overview.getAttribute("aria-valuemax");
  await expect(overview).toHaveAttribute("aria-valuenow", last!);

  // Who led is still known at the start of the run.
  await overview.press("Home");
  await expect(overview).toHaveAttribute("aria-valuetext", /event 1, no leader$/);
  await expect(page.getByText("in the past: actions start a branch")).toBeVisible();
  await expect(overview).toHaveAccessibleDescription(/^The run has 2 changes of leader/);
  await expect(overview).toHaveAttribute("aria-valuemax", last!);
  await overview.press("End");
  await expect(overview).toHaveAttribute("aria-valuenow", last!);

  const { x, y, width } = (await overview.boundingBox())!;
  await page.mouse.move(x + width - 2, y + 10);
  await page.mouse.down();
  await page.mouse.move(x + 1, y + 10, { steps: 3 });
  await page.mouse.up();
  await expect(overview).toHaveAttribute("aria-valuetext", /, no leader$/);
  await overview.press("PageUp");
  await expect.poll(async () => Number(await overview.getAttribute("aria-valuenow"))).toBeGreaterThan(1);
});

test("the charts show the whole run, and a few microseconds of it", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("clients registers 4");
  await playground.until("0.2 s pass");
  await playground.tab("Messages");
  await playground.button("Show timeline").click();
  const playhead = page.getByRole("slider", { name: "Playhead" });
  const zoom = async (key: string, button: string) => {
    while (await playground.button(button).isEnabled()) await playhead.press(key);
  };
  await zoom("-", "Zoom out");
  await expect(playhead).toHaveAccessibleDescription(/^From 0\.0+ s to \d+\.\d+ s, now at /);
  await zoom("+", "Zoom in");
  await expect(playhead).toHaveAccessibleDescription(/^From \d+\.\d{6} s to \d+\.\d{6} s, now at /);
});

test("Messages shows the latest election, follows a command, and selects an arrow by keyboard", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.tab("Messages");
  await expect(page.getByRole("listbox", { name: /^Latest election: S\d wins term 1/ })).toHaveAccessibleDescription(/pre-vote, vote, /);
  await playground.order("put city Kyoto");
  await playground.until("0.3 s pass");
  const diagram = page.getByRole("listbox", { name: /^Latest command: put city Kyoto/ });
  await expect(diagram.getByRole("option", { name: /→ Client: outcome, ok/ })).toBeAttached();
  for (const key of ["Home", "ArrowRight", "Enter"]) await diagram.press(key);
  await expect(diagram.getByRole("option", { selected: true })).toHaveText(/S\d → S\d: append, entry/);
  await expect(diagram).toHaveAccessibleDescription(/still to come/);
  await playground.button("Show the election").click();
  await expect(page.getByRole("listbox", { name: /^Latest election/ })).toBeVisible();
});
