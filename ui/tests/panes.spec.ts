/** How much room the stage, the logs and the panel have, and who can change that. */
import type { Locator } from "@playwright/test";
import { read, whileTimePasses } from "./clock";
import { drop, expect, test, type Playground } from "./playground";

const boxOf = async (part: Locator) => (await part.boundingBox())!;
const picture = ({ stage }: Playground) => stage.getByRole("group", { name: "Cluster" });

for (const viewport of [
  { width: 1440, height: 790 },
  { width: 1366, height: 650 },
]) {
  test(`five stores stand in a ring on half of a window ${viewport.width} wide`, async ({ playground, page }) => {
    await page.setViewportSize(viewport);
    await playground.open();
    await playground.elect();
    await playground.run("put city Kyoto; put river Kamo", "ok");

    const stage = await boxOf(picture(playground));
    const sentence = await boxOf(playground.sentence);
    const area = stage.width * (stage.height + sentence.height);
    expect(area / (viewport.width * viewport.height)).toBeGreaterThan(0.47);

    const stores = await playground.stage.getByRole("button", { name: /^S\d on the stage/ }).all();
    const boxes = await Promise.all(stores.map(boxOf));
    const [top, side, bottom] = boxes.map(({ y, height }) => y + height / 2);
    expect(side - top).toBeGreaterThan(50);
    expect(bottom - side).toBeGreaterThan(50);
    expect(boxes[1].x - boxes[2].x).toBeGreaterThan(50);
  });
}

for (const viewport of [
  { width: 1366, height: 650 },
  { width: 390, height: 664 },
]) {
  test(`neither the cluster nor a notice moves anything in a window ${viewport.width} wide`, async ({ playground, page }) => {
    await page.setViewportSize(viewport);
    await playground.open();
    await playground.elect();
    const buttons = ["Tick", "Write", "New run", "Cluster", "Menu"];
    const parts = [picture(playground), ...buttons.map((name) => playground.button(name)), ...(await page.getByRole("tab").all())];
    const before = await Promise.all(parts.map(boxOf));

    await playground.run("split m", "ok");
    for (let added = 0; added < 4; added++) await playground.fromClusterMenu("Add store");
    await playground.order("crash S2");
    await playground.fromClusterMenu("Start load");
    await expect.poll(() => playground.offeredIn("Cluster")).toContain("Stop load");
    await page.evaluate(() => void (location.hash = "#run=broken"));
    await expect(playground.notices.getByRole("alert")).toBeInViewport();
    expect(await Promise.all(parts.map(boxOf))).toEqual(before);
  });
}

test("the browser remembers the dividers, one click resets them, and each reports where it stops", async ({ playground, page }) => {
  await playground.open();
  const corner = async () => {
    const { x, y } = await boxOf(playground.panel);
    return { x: Math.round(x), y: Math.round(y) };
  };
  const usual = await corner();
  const width = page.getByRole("separator", { name: "Width of the stage" });
  const divider = await boxOf(width);
  await page.mouse.move(divider.x + 2, 200);
  await page.mouse.down();
  await page.mouse.move(divider.x + 2 - 144, 200, { steps: 3 });
  await page.mouse.up();
  await page.getByRole("separator", { name: "Height of the logs" }).press("ArrowDown");
  const moved = { x: usual.x - 144, y: usual.y + 27 };
  await expect.poll(corner).toEqual(moved);

  await playground.button("Enlarge the panel").click();
  await expect(playground.logs).toBeHidden();
  const enlarged = await corner();
  expect(enlarged.x).toBeLessThan(moved.x);
  await page.reload();
  await expect.poll(corner).toEqual(enlarged);
  await playground.button("Enlarge the panel").click();
  await expect.poll(corner).toEqual(moved);

  await playground.button("Reset sizes").click();
  await expect.poll(corner).toEqual(usual);

  await width.press("End");
  await expect.poll(async () => (await boxOf(playground.panel)).x / 1440).toBeCloseTo(0.8);
  await expect(width).toHaveAttribute("aria-valuenow", "80");
});

test("a click on a store puts it on one side of a partition", async ({ playground, page }) => {
  await playground.open();
  await playground.fromClusterMenu("Partition…");
  const checkbox = page.getByRole("dialog", { name: "Partition" }).getByRole("checkbox", { name: "S2" });
  await expect(checkbox).not.toBeChecked();
  // The surface for drawing a line lies over it.
  await playground.stage.getByRole("button", { name: /^S2 on the stage/ }).click({ force: true });
  await expect(checkbox).toBeChecked();
});

test("on a phone on its side, details come into view, and an action leads back", async ({ playground, page }) => {
  await page.setViewportSize({ width: 750, height: 340 });
  await playground.open();
  const store = playground.stage.getByRole("button", { name: /^S2 on the stage/ });
  await playground.atStore("S2", "Details");
  const actions = playground.button("More actions on S2");
  await expect(actions).toBeInViewport({ ratio: 1 });
  await actions.click();
  await page.getByRole("menuitem", { name: "Crash", exact: true }).click();
  await expect(store).toBeInViewport();
});

test("with the largest text, a notice leaves Play in the window, and passes the focus on", async ({ playground, page }) => {
  await playground.open();
  for (const size of ["normal", "larger"]) await playground.fromPageMenu(`Text size: ${size}`);
  await page.setViewportSize({ width: 1024, height: 600 });
  await page.evaluate(() => void (location.hash = "#run=broken"));
  await expect(playground.notices.getByRole("alert")).toBeInViewport();
  await expect(playground.button("Play")).toBeInViewport({ ratio: 1 });
  await playground.button("Dismiss").press("Enter");
  await expect(playground.sentence).toBeFocused();
});

test("the first stop of the keyboard leads to the panel", async ({ playground, page }) => {
  await page.goto("./");
  await playground.button("Pause").waitFor();
  for (const key of ["Tab", "Enter", "ArrowRight"]) await page.keyboard.press(key);
  await expect(page.getByRole("tab", { name: "Details", selected: true })).toBeFocused();
  await expect(playground.events).not.toBeAttached();
});

test("Escape cancels a menu that is still being loaded, and keeps the selection", async ({ playground, page }) => {
  await playground.open();
  // Within one task, the menu cannot have appeared, as on a busy machine.
  await playground.stage.getByRole("button", { name: /S1 – S2/ }).evaluate((link) => {
    for (const key of ["Enter", "Escape"]) link.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true, cancelable: true }));
  });
  await expect(playground.panel.getByText("Opposite direction")).toBeVisible();
  await expect(page.getByRole("menu")).not.toBeAttached();
});

test("the chart that release 0.3 had open becomes the selected tab", async ({ page }) => {
  await page.addInitScript(() => localStorage.setItem("raftplay", `{"panels":{"charts":true},"chart":"clients"}`));
  await page.goto("./");
  await expect(page.getByRole("tab", { selected: true })).toHaveText("Clients");
});

test.describe("on a phone", () => {
  test.use({ viewport: { width: 390, height: 664 }, hasTouch: true });

  test("a scene's notice leaves its note in view, and stops asking for Play", async ({ playground, page }) => {
    await playground.open();
    await playground.elect();
    await playground.fromPageMenu("Scenes");
    await page.getByRole("button", { name: /^Split vote/ }).click();
    await expect(playground.notices.getByText("Press Play")).toBeInViewport();
    await playground.sentence.getByText("Two stores ask for votes").click({ trial: true });

    await playground.button("Next message").click();
    await playground.button("Show 1 notice").click();
    await expect(playground.notices).toContainText("You have opened a scene.");
    await expect(picture(playground)).not.toBeAttached();
    await expect(page.getByText("Click a message")).not.toBeAttached();
  });

  test("a new notice comes before an error that has been seen, and each link is its own target", async ({ playground, page }) => {
    await playground.open();
    await playground.elect();
    await page.setViewportSize({ width: 320, height: 664 });
    await playground.send("put a 1");
    await playground.button("Play until it is answered").waitFor();
    await page.evaluate(() => void (location.hash = "#run=broken"));
    await expect(playground.notices.getByRole("alert")).toBeInViewport();
    await playground.fromClusterMenu("Add store");
    await expect(playground.notices.getByText("has no replica")).toBeInViewport({ ratio: 0.8 });
    for (const name of ["Add as learner", "Add as voter"]) await playground.button(name).click({ trial: true });
    await playground.button("Show 2 notices").click();
    await expect(playground.notices.getByRole("alert")).toBeInViewport();
  });

  test("a notice leaves a refusal and the buttons of a reply in view", async ({ playground, page }) => {
    await playground.open();
    await playground.elect();
    const line = page.getByRole("textbox", { name: "Command" });
    for (const [command, button] of [
      ["put a 1", "Play until it is answered"],
      ["crahs S1", "crash S1"],
    ]) {
      await line.fill(command);
      await line.press("Enter");
      await playground.button(button).waitFor();
      await page.evaluate(() => void (location.hash = "#run=broken"));
      await expect(playground.notices.getByRole("alert")).toBeInViewport();
      await playground.button(button).click({ trial: true });
    }
  });
});

test("the sentence returns to the situation when nothing more happens", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await expect(playground.sentence).toContainText("is committed");
  await page.getByRole("slider", { name: "Speed" }).fill("5");
  await playground.button("Play").click();
  await whileTimePasses(page, () => expect(playground.sentence).toHaveText("S1 leads term 1."));
});

test("a lesson selects the tab that a step names, and otherwise leaves the reader's", async ({ playground, page }) => {
  const steps = ["show events\nshow timeline", "point at S1", "show clients"].map((script, at) => `Part ${at + 1}.\n\n~~~\n${script}\n~~~`);
  const lesson = ["# Tabs", "Summary.", "~~~scene\nseed 68\n~~~", steps.join("\n\n---\n\n")].join("\n\n");
  await playground.open();
  await drop(page, [{ name: "tabs.md", text: lesson.replaceAll("~", "`") }]);
  const selected = page.getByRole("tab", { selected: true });
  await expect(selected).toHaveText("Messages");
  await playground.tab("Events");
  await read(page);
  await playground.button("Next").click();
  await page.getByText("Part 2.").first().waitFor();
  await expect(selected).toHaveText("Events");
  await read(page);
  await playground.button("Next").click();
  await expect(selected).toHaveText("Clients");
});

test("a command that waits for the core is dropped when the user leaves", async ({ playground, page }) => {
  let release = () => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  await page.context().route(/\.wasm/, (route) => released.then(() => route.continue()));
  await page.goto("./#.", { waitUntil: "commit" });
  await playground.command.fill("crash S2");
  await playground.command.press("Enter");
  await playground.button("Learn").click();
  await expect(playground.command).toBeHidden();
  release();
  await playground.button("Playground").click();
  await playground.command.fill("crash S3");
  await playground.command.press("Enter");
  await expect(playground.stores.getByRole("listitem", { name: /^S3, down/ })).toBeVisible();
  await expect(playground.stores.getByRole("listitem", { name: /^S2, down/ })).toHaveCount(0);
});
