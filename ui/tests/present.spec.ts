/** What a lecturer does in Present. slides.spec.ts has the layout of all scenes and lessons. */
import type { Page } from "@playwright/test";
import { answers, button, openClass } from "./classPages";
import { whileTimePasses } from "./clock";
import { test as withServer } from "./devices";
import { drop, etcdLogs, expect, Playground, test, violations } from "./playground";
import { slideProblems } from "./slideProblems";

const caption = (page: Page) => page.getByRole("main").getByRole("heading", { level: 1 });
const projector = { width: 1024, height: 768 };

/** Returns the caption of the slide that a key leads to, which must be readable. */
async function press(page: Page, key = "PageDown"): Promise<string> {
  await page.keyboard.press(key);
  expect(await page.evaluate(slideProblems)).toEqual([]);
  return caption(page).innerText();
}

/** Returns the captions on the way. */
async function forwardTo(page: Page, last: RegExp, clicksMax = 16): Promise<string[]> {
  const captions = [await press(page)];
  while (!last.test(captions.at(-1)!) && captions.length < clicksMax) captions.push(await press(page));
  expect(captions.at(-1), captions.join("\n")).toMatch(last);
  return captions;
}

async function openScene(page: Page, title: string): Promise<void> {
  // A slide has a button of its own.
  await (page.url().includes("?present") ? button(page, "Scenes").click() : new Playground(page).fromPageMenu("Scenes"));
  await button(page, new RegExp(`^${title}`)).click();
}

async function choose(page: Page, store: RegExp, action: string): Promise<void> {
  // As for the keyboard's focus. This must not move the drawing.
  await button(page, store)
    .first()
    .evaluate((figure) => figure.scrollIntoView({ inline: "start" }));
  expect(await page.locator("main .stage").evaluate((stage) => stage.scrollLeft + stage.scrollTop)).toBe(0);
  await button(page, store).first().click();
  await page.getByRole("menuitem", { name: action, exact: true }).click();
}

test.use({ viewport: projector });

test.describe("with motion", () => {
  test.use({ contextOptions: { reducedMotion: "no-preference" } });

  test("the split vote stops at its tie, and a remote leads from there and through Figure 8 to their ends", async ({
    playground,
    page,
  }) => {
    const tie = "S2 and S3 have two votes each, and need three. Nobody leads term 2.";
    await playground.open();
    await openScene(page, "Split vote");
    await page.getByText("Press Play or Step.").waitFor();
    await playground.button("Play").click();
    await whileTimePasses(page, () => page.getByRole("status").getByText(tie).waitFor());
    await expect(playground.events).toContainText(tie);
    await expect(button(page, /^S4 on the stage.*voted S3/)).toBeVisible();
    await expect(playground.logs).toBeVisible();

    await playground.fromPageMenu("Present");
    await expect(caption(page)).toHaveText(tie);
    await expect(page).toHaveURL(/\?present$/);
    expect(await violations(page)).toEqual([]);
    expect(await press(page, "PageUp")).toMatch(/^S2 and S5 refuse S3/);
    expect(await press(page, "PageUp")).toMatch(/^S5 hears from S2 first/);
    expect(await press(page, "PageUp")).toMatch(/^The election timers of S2 and S3/);
    expect(await press(page, "PageUp")).toMatch(/^Two stores ask for votes/);
    expect(await forwardTo(page, /^S5 leads term 3. S1 is down. Nothing changes/)).toContain(tie);

    await openScene(page, "Figure 8");
    await expect(playground.logs.getByText("t1 Oslo")).toHaveCount(3);
    await forwardTo(page, /^S5 leads term 4. Nothing changes/);
    await expect(playground.logs.getByText("t1 Oslo")).toHaveCount(0);
    await page.keyboard.press("Escape");
    await expect(playground.store(/^S5, leader, term 4/)).toBeVisible();
    await expect(page).not.toHaveURL(/present/);
  });
});

test("a lecturer writes, cuts and crashes by pointing, and starts no branch with that", async ({ playground, page }) => {
  await page.goto("./?present");
  await expect(caption(page)).toHaveText("No store leads.");
  await forwardTo(page, /Nothing changes/);
  await playground.button("Write").click();
  await expect(caption(page)).toContainText("Kyoto");
  await forwardTo(page, /answers “put city Kyoto”: ok/);
  await choose(page, /on the stage, leader/, "Cut off");
  await expect(caption(page)).toContainText("The network splits");
  await playground.button("Repair").click();
  await playground.button("Partition…").click();
  await page.getByRole("checkbox", { name: "S2" }).check();
  expect(await page.evaluate(slideProblems)).toEqual([]);
  await playground.button("Cut").click();
  await expect(caption(page)).toContainText("S2 can no longer reach");
  await choose(page, /on the stage, leader/, "Crash");
  await expect(caption(page)).toContainText(/The leader S\d crashes/);
  await forwardTo(page, /a majority, so it leads/);
  await choose(page, /on the stage, leader/, "Crash");
  await expect(caption(page)).toContainText("crashes before its disk has synced entry 3");
  await choose(page, /on the stage, follower/, "Crash");
  await expect(button(page, /on the stage, down/)).toHaveCount(3);
  await forwardTo(page, /Too few stores are left for a majority/);
  await page.keyboard.press("Escape");
  // With more than one branch, it has their number.
  await expect(playground.button("Branches")).toHaveText("");
});

for (const stores of [3, 9]) {
  test(`a lesson of one's own with ${stores} stores fits on a slide`, async ({ page }) => {
    await page.goto("./?present");
    await caption(page).getByText("No store leads.").waitFor();
    const steps = ["put city Kyoto\n1 s", "partition S1 S2\n@S1 put river Amazon\n0.5 s", "timeout S3\n60 ms"];
    const text = `# Mine\n\nAll of it.\n\n~~~scene\nstores ${stores}\nuntil a store leads\n~~~\n\nFirst.\n${steps.map((script, at) => `\n---\n\nStep ${at}.\n\n~~~\n${script}\n~~~\n`).join("")}`;
    await drop(page, [{ name: "mine.md", text }]);
    await expect(caption(page)).toHaveText("First.");
    expect(await page.evaluate(slideProblems)).toEqual([]);
    await forwardTo(page, /Step 2/);
  });
}

test("words get the whole slide, or stand beside the stage if something happens", async ({ page }) => {
  const list = "- The leader appends the command.\n- A majority saves it.\n- The leader answers.";
  const table = `| property | means |\n|---|---|\n${"| Election Safety | No term has two leaders. |\n".repeat(4)}`;
  const steps = [
    `## Words\n\n${list}\n\n${table}`,
    `${list}\n\n${table}\n~~~scene\nuntil a store leads\nput city Kyoto\n1 s\n~~~`,
    "## Choose\n\nThink.\n\n## How many?\n\n- [x] Three\n  That is a majority.\n- [ ] Two",
    "## Write\n\nThink again.\n\n## Why three?\n\n~~~\nfree text\n~~~",
    "S1 crashes.\n\n~~~\ncrash S1\n~~~",
  ];
  await page.goto("./?present");
  await caption(page).getByText("No store leads.").waitFor();
  await drop(page, [{ name: "mine.md", text: `# Mine\n\nAll of it.\n\n${steps.join("\n\n---\n\n")}` }]);
  const stores = page.locator("[data-store-id]");
  await expect(caption(page)).toHaveText("Words");
  await expect(stores).toHaveCount(0);
  expect(await page.evaluate(slideProblems)).toEqual([]);

  await page.keyboard.press("PageDown");
  await expect(stores).toHaveCount(5);
  expect(await page.evaluate(slideProblems)).toEqual([]);
  await expect(page.getByRole("cell", { name: "Election Safety" }).last()).toBeInViewport({ ratio: 1 });
  await expect(page.getByRole("main").getByRole("listitem").first()).toHaveCSS("text-align", /^(start|left)$/);

  expect(await press(page)).toBe("Choose");
  await press(page);
  await expect(page.getByRole("main").getByText("That is a majority.")).toBeVisible();
  await press(page);
  await expect(page.getByRole("heading", { name: "Why three?" })).toBeVisible();
  await expect(stores).toHaveCount(0);
  expect(await press(page)).toBe("S1 crashes.");
  await expect(stores).toHaveCount(5);
});

test("the lecture shows its pictures, and its links skip parts", async ({ page }) => {
  await page.goto("./?present#learn/lecture/2");
  await expect(page.getByRole("img", { name: /^Three servers/ })).toHaveJSProperty("naturalWidth", 720);
  expect(await page.evaluate(slideProblems)).toEqual([]);
  await press(page, "PageUp");
  await page.getByRole("link", { name: /^Figure 7/ }).click();
  await page.getByRole("link", { name: "continue with part 6" }).click();
  await expect(caption(page)).toHaveText("6. Figure 8: the commit rule");
  expect(await page.evaluate(slideProblems)).toEqual([]);
  expect(await press(page)).toMatch(/^\(a\) S1 leads term 1/);
  for (let step = 37; step > 31; step--) await press(page, "PageUp");
  await expect(caption(page)).toHaveText(/^S4 and S5 refuse S2/);
  await expect(page.locator("[data-store-id]")).toHaveCount(5);
});

test("the logs of etcd are told from moment to moment", async ({ playground, page }) => {
  await playground.open();
  await drop(page, etcdLogs("leader-killed", ["m1", "m2", "m3"]));
  await page.waitForURL(/#recording/);
  await playground.fromPageMenu("Present");
  await caption(page).waitFor();
  await forwardTo(page, /Nothing more of note happens in this recording/, 30);
  expect(await press(page, "PageUp")).not.toContain("Nothing more");
});

withServer.describe("with a server", () => {
  withServer.use({ stores: 3 });

  withServer("the picture of a live cluster waits for the next moment, and stops there", async ({ device }) => {
    const page = await device({ viewport: projector });
    await page.goto("./?present#live");
    await button(page, /on the stage, leader/).waitFor();
    await button(page, "Pause").click();
    await choose(page, /on the stage, follower/, "Crash");
    // On a busy machine, an election may come first.
    for (; ; await page.keyboard.press("PageDown")) {
      await page.locator("main[aria-busy=false]").getByRole("button", { name: "Play" }).waitFor();
      if ((await caption(page).innerText()).includes("is down, or out of reach")) break;
    }
    await expect(button(page, /on the stage, down/)).toBeVisible();
    await expect(page.getByRole("main").getByText(/ behind$/)).toBeVisible();
  });

  withServer("the plan opens a part of the lecture, and phones follow its slides", async ({ device }) => {
    const teacher = await device({ viewport: projector });
    await teacher.goto("./");
    const code = await openClass(teacher);
    const phone = await device({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });
    await phone.goto(`./#class=${code}`);
    await button(teacher, "Tools").click();
    await teacher.getByText("A lecture of 80 or 45 minutes").click();
    await expect(teacher.getByText("(skip it for 45 minutes)")).toHaveCount(4);
    await button(teacher, "1. Replicated state machines").click();
    await button(teacher, "Close").click();
    await expect(phone.getByRole("img", { name: /^Three servers/ })).toBeInViewport();
    await teacher.keyboard.press("f");
    await expect(caption(teacher)).toHaveText("1. Replicated state machines");
    await press(teacher);
    await answers(phone).last().click();
    await teacher.getByRole("main").getByText("1 has answered").waitFor();
    await press(teacher);
    await expect(answers(teacher).last()).toHaveText(/clock\.\s*1/);
  });

  withServer("phones get the caption and the logs, and the slide shows the votes", async ({ device }) => {
    const teacher = await device({ viewport: projector });
    await teacher.goto("./");
    const code = await openClass(teacher);
    const phone = await device({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });
    await phone.goto(`./#class=${code}`);
    await openScene(teacher, "Figure 8");
    await expect(phone.getByText(/^An entry is on three of five disks/)).toBeInViewport();
    await button(teacher, "Tools").click();
    await teacher.getByLabel("Your question").fill("Which store leads next?");
    await button(teacher, "Ask the class").click();
    await button(teacher, "Close").click();
    await teacher.keyboard.press("f");
    await answers(phone).last().click();
    await teacher.getByRole("main").getByText("1 has answered").waitFor();
    await teacher.keyboard.press("PageDown");
    await expect(answers(teacher).last()).toHaveText(/S5\s*1/);
    expect(await teacher.evaluate(slideProblems)).toEqual([]);
    await teacher.keyboard.press("PageDown");
    await expect(answers(teacher)).toHaveCount(0);
    await expect(new Playground(phone).sentence.getByText(await press(teacher))).toBeInViewport();
    await expect(phone.getByRole("table", { name: "Logs" })).toBeInViewport({ ratio: 0.99 });

    await teacher.evaluate(() => (location.hash = "learn/12-figure-8/4"));
    await answers(phone).first().click();
    await teacher.getByRole("main").getByText("1 has answered").waitFor();
    await teacher.keyboard.press("PageDown");
    await button(teacher, "Vote again").click();
    await teacher.getByRole("main").getByText("0 have answered").waitFor();
    await answers(phone).last().click();
    await teacher.getByRole("main").getByText("1 has answered").waitFor();
    await teacher.keyboard.press("PageDown");
    await expect(answers(teacher).last()).toContainText("0 → 1");
    await expect(teacher.getByRole("img", { name: "Right answer" })).toBeHidden();
    await press(teacher);
    await expect(teacher.getByRole("img", { name: "Right answer" })).toBeVisible();
  });
});

test("the docs' picture of Present", { tag: "@picture" }, async ({ page }) => {
  await page.setViewportSize({ width: 1024, height: 576 });
  await page.goto("./?present");
  await caption(page).getByText("No store leads.").waitFor();
  await openScene(page, "Split vote");
  await caption(page)
    .getByText(/^Two stores/)
    .waitFor();
  await forwardTo(page, /Nobody leads/);
  await page.mouse.move(0, 0);
  await page.screenshot({ path: "../docs/present.png" });
});
