/** A class in one room, over plain http at an address that browsers do not treat as secure, as on a school's network. */
import { readFileSync } from "node:fs";
import type { Page } from "@playwright/test";
import { figures } from "../src/model/givenLogs/figures";
import { answers, bar, button, notices, openClass } from "./classPages";
import { passTime, read, whileTimePasses } from "./clock";
import { test } from "./devices";
import { drop, etcdLogs, expect, Playground, violations } from "./playground";
import { storedSoFar } from "./storedSoFar";

test("a class follows a lesson, predicts together, and tries things alone", async ({ device }) => {
  const teacher = await device();
  await teacher.goto("./#learn/06-missed-write/2");
  await button(teacher, "Classroom").click();
  await button(teacher, "Open a class").click();
  const invitation = teacher.getByRole("dialog", { name: "Join the class" });
  await expect(invitation.getByRole("img", { name: /QR code/ })).toBeVisible();
  const code = (await invitation.getByText(/^[A-Z]{5}$/).textContent())!;
  expect(await violations(teacher, { part: "dialog[open]" })).toEqual([]);

  const laptop = await device();
  await laptop.goto("./");
  const codeField = laptop.getByLabel("The code that your teacher shows");
  await expect(codeField).toBeFocused();
  await codeField.fill("wrong");
  await codeField.press("Enter");
  await expect(laptop.getByRole("alert")).toContainText("There is no class with this code");
  await codeField.fill(` ${code.slice(0, 2)} ${code.slice(2)} `.toLowerCase());
  expect(await violations(laptop, { part: "dialog[open]" })).toEqual([]);
  await laptop.keyboard.press("Enter");
  const phone = await device({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });
  // Its network is slow. It can vote before the core has arrived.
  let coreMayArrive = () => {};
  const voted = new Promise<void>((resolve) => (coreMayArrive = resolve));
  await phone.route("**/*.wasm", async (route) => {
    await voted;
    await route.continue();
  });
  await phone.goto(`./#class=${code}`);
  await expect(invitation).toContainText("2 devices in the class");
  await button(teacher, "Close").click();

  const question = teacher.getByRole("region", { name: "Prediction" });
  await answers(laptop).first().click();
  await answers(phone).first().click();
  await answers(phone).nth(1).click();
  await expect(notices(teacher)).toContainText("2 have answered");
  coreMayArrive();
  await expect(answers(laptop).first()).not.toContainText(" of 2");
  await button(teacher, "Show the answers").click();
  for (const page of [teacher, laptop, phone]) for (const at of [0, 1]) await expect(answers(page).nth(at)).toContainText("1 of 2");
  await button(teacher, "Vote again").click();
  await answers(phone).first().click();
  await expect(notices(teacher)).toContainText("1 has answered");
  await laptop.reload();
  await answers(laptop).first().click();
  await expect(notices(teacher)).toContainText("2 have answered");
  await button(teacher, "Show the answers").click();
  await expect(answers(phone).first()).toContainText("2 of 2 in the second vote");
  expect(await violations(phone, { but: "main" })).toEqual([]);
  expect(await violations(teacher, { part: "header, [aria-label=Notices]" })).toEqual([]);

  await button(phone, "Try it yourself").click();
  await answers(teacher).first().click();
  await expect(laptop.getByRole("region", { name: "Prediction" }).getByRole("status")).not.toBeEmpty();
  await read(teacher);
  await button(teacher, "Next").click();
  await expect(question).toBeHidden();
  await expect(laptop.getByRole("region", { name: "Prediction" })).toBeHidden();
  await expect(phone.getByRole("region", { name: "Prediction" })).toBeVisible();
  await button(phone, "Back to class").click();
  await expect(phone.getByRole("region", { name: "Prediction" })).toBeHidden();

  await button(teacher, "Back").click();
  for (const page of [teacher, phone]) await expect(answers(page).first()).toContainText("2 of 2 in the second vote");
  await expect(answers(phone).first()).toHaveAttribute("aria-pressed", "true");

  await button(teacher, /^Code /).click();
  await button(teacher, "End the class").click();
  const [votes] = await Promise.all([teacher.waitForEvent("download"), button(teacher, "Download the votes").click()]);
  expect(readFileSync(await votes.path(), "utf8")).toMatch(/^\ufeffNumber,Lesson,Question,Answer,[^]*\?.*,1,2,2,2,(yes|no),A\r\n/);
  await button(teacher, "End it").click();
  await expect(phone.getByRole("alert")).toContainText("The class has ended.");
});

test("a class moves with the teacher's Step, and never gets ahead of it", async ({ device }) => {
  const teacher = await device({ reducedMotion: "no-preference" });
  await teacher.goto("./");
  await button(teacher, "Pause").click();
  await button(teacher, "More controls").click();
  await button(teacher, "Reset").click();
  await teacher.getByRole("slider", { name: "Speed" }).fill("13");
  const code = await openClass(teacher);
  const student = await device();
  await student.goto(`./#class=${code}`);
  await expect(student.getByText("t = 0.000 s")).toBeVisible();
  await expect(bar(student)).toContainText("Following your teacher");
  await button(teacher, "Step").click();
  await expect(button(student, "Pause")).toBeVisible();
  // The teacher's clock stands still, so the student's page has to stop by itself.
  await whileTimePasses(student, () => button(student, "Play").waitFor());
  const timedOut = (page: Page) => page.getByRole("img", { name: /^Last step: S1: times out/ });
  await whileTimePasses(teacher, () => timedOut(teacher).waitFor({ state: "attached" }));
  await expect(timedOut(student)).toBeAttached();
  await expect(student.getByText(/in the past/)).toHaveCount(0);
});

test("a class follows a simulated run", async ({ device }) => {
  const teacher = await device();
  await teacher.goto("./");
  await button(teacher, "Pause").click();
  const code = await openClass(teacher);
  const student = await device();
  const stores = (page: Page) => page.getByRole("list", { name: "Stores" });
  const command = (page: Page) => page.getByRole("textbox", { name: "Command" });
  await student.goto("./#.");
  await command(student).fill("crash S5");
  await command(student).press("Enter");
  await expect(stores(student).getByRole("listitem", { name: /^S5, down/ })).toBeVisible();
  await student.goto(`./#class=${code}`);
  await expect(bar(student)).toContainText("Following your teacher");
  await command(teacher).fill("crash S2");
  await command(teacher).press("Enter");
  await expect(stores(student).getByRole("listitem", { name: /^S2, down/ })).toBeVisible();
  // Further actions are added to the run, so what the student looks at stays.
  const pointedAt = student.getByRole("button", { name: /^S1 on the stage/ });
  await pointedAt.click();
  await command(teacher).fill("restart S2");
  await command(teacher).press("Enter");
  await expect(stores(student).getByRole("listitem", { name: /^S2, down/ })).toBeHidden();
  await expect(pointedAt).toHaveAttribute("aria-pressed", "true");
  await button(teacher, "Logs").click();
  await expect(student.getByRole("table", { name: "Logs" })).toBeHidden();
  await button(teacher, "Logs").click();
  await expect(student.getByRole("table", { name: "Logs" })).toBeVisible();
  await new Playground(teacher).tab("Events");
  await button(teacher, "Enlarge the panel").click();
  await expect(teacher.getByRole("table", { name: "Logs" })).toBeHidden();
  await teacher.getByRole("button", { name: /^S3 on the stage/ }).dblclick();
  await expect(student.getByRole("region", { name: "Inside S3" })).toBeVisible();
  await button(teacher, "Back to the stage").click();
  await expect(pointedAt).toBeVisible();
  await expect(student.getByRole("table", { name: "Logs" }), "the teacher's sizes do not fold the logs").toBeVisible();
  await button(teacher, "Reset sizes").click();
  await button(teacher, "Play").click();
  await expect(button(student, "Pause")).toBeVisible();
  await passTime(teacher, 2000);
  await button(teacher, "Pause").click();
  await expect(button(student, "Play")).toBeVisible();
  const states = (page: Page) => stores(page).getByRole("listitem").evaluateAll((items) => items.map((item) => item.getAttribute("aria-label")));
  await expect.poll(async () => JSON.stringify(await states(student)) === JSON.stringify(await states(teacher))).toBe(true);

  await command(student).fill("crash S3");
  await command(student).press("Enter");
  await expect(bar(student)).toContainText("Only you see this");
  await button(student, "Playground").click();
  await expect(stores(student).getByRole("listitem", { name: /^S5, down/ }), "the student's own run").toBeVisible();
  await button(student, "Back to class").click();
  await expect.poll(async () => JSON.stringify(await states(student)) === JSON.stringify(await states(teacher))).toBe(true);

  await button(teacher, "Tools").click();
  await teacher.getByLabel("Keep everybody at what you show").check();
  await expect(button(student, "Try it yourself")).toBeHidden();
  const paste = () => student.evaluate(() => (location.hash = "#learn"));
  for (const tryToLeave of [...["Learn", "Explain logs", "Scenes"].map((name) => () => new Playground(student).fromPageMenu(name)), paste]) {
    await tryToLeave();
    await expect(student.getByText("Your teacher keeps everybody together at the moment.")).toBeVisible();
    await button(student, "Dismiss").click();
  }
  expect(new URL(student.url()).hash).toBe("#teacher");

  // Somebody else opens a link during the class. Its run is kept, although this address is not secure.
  const visitor = await device();
  await visitor.goto(`./${readFileSync("../server/raftplay/testdata/version-0.2.0-7426f54a/link.txt", "utf8").trim()}`);
  await expect.poll(async () => (await storedSoFar(visitor)).runs).toHaveLength(1);
  await expect(button(visitor, "Classroom")).toBeVisible();
  await expect(visitor.getByRole("dialog")).toBeHidden();
});

test("a class follows logs and a lesson that its teacher has opened", async ({ device }) => {
  const teacher = await device();
  await teacher.goto("./");
  await drop(teacher, etcdLogs("leader-frozen", ["m1", "m2", "m3"]));
  const change = (page: Page) => page.getByRole("region", { name: "What the logs show" });
  await expect(change(teacher)).toBeVisible();
  const code = await openClass(teacher);
  const student = await device({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });
  await student.goto(`./#class=${code}`);
  // These logs were opened before the class.
  await expect(notices(student)).toContainText("Your teacher has not started yet.");
  await button(teacher, "Show it to the class").click();
  await expect(change(student)).toBeVisible();
  await button(teacher, "Playground").click();
  await expect(change(student)).toBeHidden();
  await drop(teacher, etcdLogs("leader-frozen", ["m1", "m2", "m3"]));
  // Those that are opened during the class wait, too.
  await expect(notices(teacher)).toContainText("Your class does not see this recording");
  await expect(change(student)).toBeHidden();
  await button(teacher, "Show it to the class").click();
  for (const page of [teacher, student]) await expect(change(page)).toContainText("m2 took over from m1");
  const at = (page: Page, event: number) => expect(page.getByText(`event ${event} of 53`)).toBeVisible();
  await button(teacher, "More controls").click();
  await button(teacher, "First event").click();
  for (const page of [teacher, student]) await at(page, 1);

  await button(student, "Try it yourself").click();
  for (const name of ["More controls", "Newest event"]) await button(student, name).click();
  await at(student, 53);
  await button(teacher, "Next event").click();
  const shown = (page: Page) => page.getByText(/^event \d+ of 53$/).textContent();
  await expect.poll(() => shown(teacher)).not.toBe("event 1 of 53");
  await at(student, 53);
  await button(student, "Back to class").click();
  await expect.poll(async () => (await shown(student)) === (await shown(teacher))).toBe(true);

  await drop(teacher, [{ name: "ours.md", text: "# Ours\n\nOur own lesson.\n\nLook at <img src=x> S1.\n" }]);
  await expect(notices(teacher)).toContainText("Your class does not see this lesson");
  await button(teacher, "Show it to the class").click();
  const lesson = student.getByRole("region", { name: "Lesson" });
  await expect(lesson).toContainText("Look at <img src=x> S1.");
  // The next class does not get the lesson without being shown it.
  await button(teacher, /^Code /).click();
  await button(teacher, "End the class").click();
  await button(teacher, "End it").click();
  await expect(student.getByText("The class has ended.")).toBeVisible();
  const next = await openClass(teacher);
  await student.getByLabel("The code that your teacher shows").fill(next);
  await student.keyboard.press("Enter");
  await expect(notices(student)).toContainText("Your teacher has not started yet.");
  await expect(notices(teacher)).toContainText("Your class does not see this lesson");
  await button(teacher, "Show it to the class").click();
  await expect(bar(student)).toContainText("Following your teacher");
  await expect(lesson).toContainText("Look at <img src=x> S1.");
  await button(teacher, "Playground").click();
  await expect(student.getByRole("list", { name: "Stores" })).toBeVisible();
});

test.describe("with a live cluster", () => {
  test.use({ stores: 3 });

  test("a device that joins while its teacher has paused the cluster sees the same instant", async ({ device }) => {
    const teacher = await device();
    await teacher.goto("./");
    await button(teacher, "Live cluster").click();
    await expect(teacher.getByRole("list", { name: "Stores" }).getByRole("listitem", { name: /leader/ })).toBeVisible();
    const code = await openClass(teacher);
    await button(teacher, "Pause").click();
    const time = (page: Page) => page.locator(".position .now").textContent();
    const student = await device();
    await student.goto(`./#class=${code}`);
    await expect.poll(async () => (await time(student)) === (await time(teacher))).toBe(true);
    await expect(student.getByText(/^Paused, /)).toBeVisible();
    await button(teacher, "Back to now").click();
    await expect(student.getByText(/^Paused, /)).toBeHidden();
  });
});

test("a class votes on Figure 7 with the names on the stage", async ({ device }) => {
  const teacher = await device();
  await teacher.goto("./");
  await new Playground(teacher).fromPageMenu("Enter logs");
  const editor = teacher.getByRole("dialog", { name: "Enter logs" });
  await editor.getByRole("textbox").fill(figures["7"]);
  await expect(editor.getByText("a, c and d", { exact: true })).toBeVisible();
  await editor.getByRole("button", { name: "Play" }).click();
  const code = await openClass(teacher);
  const student = await device({ viewport: { width: 390, height: 664 }, hasTouch: true });
  await student.goto(`./#class=${code}`);

  await button(teacher, "Tools").click();
  await teacher.getByLabel("Your question").fill("Who wins?");
  await button(teacher, "Ask the class").click();
  await expect(answers(student)).toHaveText(["top", "a", "b", "c", "d", "e", "f"]);
  // The question is part of the page, so it covers no store, and all its answers have one row.
  await expect(student.getByRole("main").getByRole("heading", { name: "Who wins?" })).toBeInViewport();
  const tops = await answers(student).evaluateAll((all) => all.map((one) => one.getBoundingClientRect().top));
  expect(new Set(tops).size).toBe(1);
  await button(student, /^d on the stage/).click();
  await expect(answers(student).and(button(student, "d"))).toHaveAttribute("aria-pressed", "true");

  const [votes] = await Promise.all([teacher.waitForEvent("download"), button(teacher, "Download the votes").click()]);
  expect(readFileSync(await votes.path(), "utf8")).toContain("Who wins?,d,1,");
  await button(teacher, "Close").click();
  await button(teacher, "Show the answers").click();
  for (const page of [teacher, student]) await expect(answers(page).filter({ hasText: "1 vote" })).toHaveText(/^\s*d\s/);
  await notices(teacher).getByRole("button", { name: "End the question" }).click();
  for (const page of [teacher, student]) await expect(answers(page)).toHaveCount(0);
});

test("a teacher asks, and decides about the devices", async ({ device }) => {
  const teacher = await device();
  await teacher.goto("./");
  await button(teacher, "Pause").click();
  const code = await openClass(teacher, { isRemembered: true });
  const student = await device({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });
  await student.goto("./");
  await student.getByLabel("The code that your teacher shows").fill(code);
  await student.keyboard.press("Enter");

  await button(teacher, "Tools").click();
  const tools = teacher.getByRole("dialog", { name: "Tools" });
  await expect(tools).toContainText("1 device");
  await tools.getByLabel("Your question").fill("<b>Which store leads next?");
  expect(await violations(teacher, { part: "dialog[open]" })).toEqual([]);
  await button(teacher, "Ask the class").click();
  await button(teacher, "5 min").click();
  const question = (page: Page) => page.getByRole("region", { name: "Question", exact: true });
  await expect(question(student)).toContainText("<b>Which store leads next?");
  await expect(bar(student).getByRole("timer")).toHaveText(/^[45]:\d\d$/);
  await student.getByRole("button", { name: /^S3 on the stage/ }).tap();
  await expect(question(student).getByRole("button", { name: "S3" })).toHaveAttribute("aria-pressed", "true");
  expect(await violations(student, { part: "[aria-label=Question]" })).toEqual([]);
  await expect(notices(teacher)).toContainText("1 has answered");
  await button(teacher, "Close").click();
  await button(teacher, "Show the answers").click();
  await expect(question(student).getByRole("button", { name: "S3" })).toContainText("1 vote");
  await expect(student.getByRole("main", { name: "Stage" })).toContainText("1 student");

  await button(student, "Try it yourself").click();
  await button(teacher, "Tools").click();
  await tools.getByRole("button", { name: "End the question" }).click();
  await expect(question(student)).toBeHidden();
  const [own] = await Promise.all([teacher.waitForEvent("popup"), button(teacher, "Open them in a window that only you see").click()]);
  await own.getByLabel("Keep everybody at what you show").check();
  await expect(bar(student)).toContainText("Following your teacher");
  await expect(button(student, "Try it yourself")).toBeHidden();
  await button(teacher, "More controls").click();
  await button(teacher, "Reset").click();
  await expect(teacher.getByText("t = 0.000 s")).toBeVisible();
  await own.getByLabel("Ask the class whenever a store asks for a vote").check();
  await teacher.getByRole("textbox", { name: "Command" }).fill("timeout S2");
  await teacher.keyboard.press("Enter");
  await expect(question(student)).toContainText("S2 asks whether S1 would vote for it in term 1.");
  const lastStep = (page: Page) => page.getByRole("img", { name: /^Last step/ });
  for (const page of [teacher, student]) await expect(lastStep(page)).toHaveCount(0);
  await question(student).getByRole("button", { name: "No" }).click();
  await expect(notices(teacher)).toContainText("1 has answered");
  await button(teacher, "Show the answers").click();
  await button(teacher, "Answer as most have").click();
  await expect(teacher.getByText("S1 says no, as your class wanted. Raft’s rules say yes.")).toBeVisible();
  // The second click comes before the server has confirmed the first, as on a slow network.
  await own
    .getByLabel(/Let nobody else join|Allow names of their own/)
    .evaluateAll((boxes: HTMLInputElement[]) => boxes.forEach((box) => box.click()));
  await button(student, "Following your teacher").click();
  const name = (await bar(student).getByTitle("Change your name").textContent())!;
  await student.close();
  const returned = await student.context().newPage();
  await returned.goto(`./#class=${code}`);
  await button(returned, "Following your teacher").click();
  await button(returned, name).click();
  await returned.getByLabel("Your name").fill("<i>Ada");
  await returned.keyboard.press("Enter");
  await expect(button(returned, "<i>Ada")).toBeVisible();
  const late = await student.context().newPage();
  await late.goto(`./#class=${code}`);
  await expect(late.getByRole("alert")).toContainText("Your teacher lets nobody else join");

  await teacher.close();
  const again = await teacher.context().newPage();
  await again.goto("./");
  await button(again, `Continue your class ${code}`).click();
  await expect(bar(again)).toContainText("1 device");
});

// Five pages and three stores fill two cores. Beside other tests, the stores can lag by more than an election timeout, and writes fail.
test("a class predicts, and becomes a cluster whose leader crashes when its tab is closed", { tag: "@alone" }, async ({ device, server }) => {
  const teacher = await device();
  await teacher.goto("./#learn/06-missed-write/2");
  const code = await openClass(teacher);
  const laptops = [await device(), await device()];
  // Two tabs are two devices.
  laptops.push(await laptops[0].context().newPage());
  const phone = await device({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });
  await Promise.all([...laptops, phone].map((page) => page.goto(`./#class=${code}`)));
  for (const page of laptops) await answers(page).first().click();
  await expect(notices(teacher)).toContainText("3 have answered");
  await button(teacher, "Show the answers").click();
  for (const page of [teacher, phone]) await expect(answers(page).first()).toContainText("3 of 3");
  await button(teacher, "Tools").click();
  await button(teacher, "Make a cluster").click();
  await expect(notices(teacher)).toContainText("3 devices are ready to run a store");
  await button(teacher, "Start the cluster").click();

  const isLive = teacher.getByText(/^Live · /);
  const stores = teacher.getByRole("list", { name: "Stores" }).getByRole("listitem");
  const leaders = new Playground(teacher).leader();
  await expect(isLive).toBeVisible();
  await expect(leaders).toHaveCount(1);
  await button(phone, "Write").click();
  await expect(phone.getByRole("list", { name: "Responses" })).toContainText("put city Kyoto ok");
  const leader = /^S\d/.exec((await leaders.getAttribute("aria-label"))!)![0];
  const runs = (page: Page, name: string) => page.getByRole("heading", { name: `This device runs ${name}` });
  const has = (page: Page, command: string) => expect(page.getByRole("region", { name: "Log", exact: true })).toContainText(command);
  for (const page of laptops) await has(page, "put city Kyoto");
  const closed = (await Promise.all(laptops.map(async (page) => ((await runs(page, leader).isVisible()) ? page : null)))).find(Boolean)!;
  const card = { part: "[aria-label='This device']" };
  expect(await violations(closed, card)).toEqual([]);
  const browser = closed.context();
  await closed.close();
  await expect(leaders.filter({ hasNotText: leader })).toHaveCount(1);
  await stores.getByRole("button", { name: new RegExp(`^${leader}, down`) }).press("Enter");
  await expect(button(teacher, `Remove ${leader}`)).toBeVisible();
  for (const tab of ["Details", "Faults"]) {
    await new Playground(teacher).tab(tab);
    await expect(teacher.getByRole("tabpanel")).toContainText("down");
    await expect(button(teacher, /Restart/)).toHaveCount(0);
  }
  // Nothing that the teacher can press repairs it.
  await expect(button(teacher, /Heal all$/)).toHaveCount(0);
  await phone.getByLabel("Value").fill("Oslo");
  await button(phone, "Write").click();
  await expect(phone.getByRole("list", { name: "Responses" })).toContainText("put city Oslo ok");
  await new Playground(teacher).tab("Events");
  await expect(teacher.getByRole("list", { name: "Events" })).toContainText("put city Oslo");
  expect(await violations(phone, card)).toEqual([]);

  const again = await browser.newPage();
  await again.goto(`./#class=${code}`);
  await expect(runs(again, leader)).toBeVisible();
  await has(again, "put city Kyoto");
  await has(again, "put city Oslo");
  const name = /You are (\w+ \w+)/.exec((await notices(again).textContent())!)![1];
  await expect(teacher.getByRole("main", { name: "Stage" })).toContainText(name);

  await server.stop("SIGKILL");
  await expect(button(phone, "Write")).toBeDisabled();
  await expect(isLive).toBeHidden();
  await server.start();
  await expect(isLive).toBeVisible();
  await expect(leaders).toHaveCount(1);
  await expect(runs(again, leader)).toBeVisible();
  await phone.getByLabel("Value").fill("Lima");
  await button(phone, "Write").click();
  await expect(phone.getByRole("list", { name: "Responses" })).toContainText("put city Lima ok");
  await has(again, "put city Lima");
  await has(again, "put city Oslo");

  // The lesson is slow to return, and meanwhile the page does not try to reach the cluster that has ended.
  let lessonMayArrive = () => {};
  const ended = new Promise<void>((resolve) => (lessonMayArrive = resolve));
  await teacher.route("**/06-missed-write.md*", (route) => ended.then(() => route.continue()));
  await teacher.reload();
  await expect(isLive).toBeVisible();
  await expect(leaders).toHaveCount(1);
  await button(teacher, "End the cluster").click();
  await button(teacher, "End it").click();
  await expect(bar(teacher)).toContainText("Not connected");
  lessonMayArrive();
  for (const page of [teacher, again, phone]) await expect(page.getByRole("region", { name: "Prediction" })).toBeVisible();
});

test("a latecomer gets the code from the slide, which hides the answer, and is asked for it at once", async ({ device, otherBrowser, server }) => {
  const teacher = await device();
  await teacher.goto("./#learn/12-figure-8/4");
  const code = await openClass(teacher);
  await new Playground(teacher).fromPageMenu("Present");
  await expect(teacher.getByRole("main")).toContainText("0 have answered");
  await expect(teacher.getByRole("cell", { name: /^Entry 3 on S3/ })).toHaveAccessibleName(/Oslo; (not )?synced/);
  await teacher.getByRole("main").getByRole("button", { name: "Code" }).click();
  await expect(teacher.getByRole("dialog", { name: "Join the class" })).toContainText(code);

  // It is the first visit, and the core never arrives.
  const phone = await otherBrowser({ viewport: { width: 390, height: 844 } });
  await phone.route("**/*.wasm", () => {});
  await phone.goto(`http://class.test:${server.port}/`);
  await expect(phone.getByLabel("The code that your teacher shows")).toBeFocused();
  // The first minute has no such part.
  await expect(phone.getByRole("region", { name: "Timeline", includeHidden: true })).toBeAttached();
});
