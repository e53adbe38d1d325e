/** What a class is asked, and what its teacher is told. randomClass.spec.ts mixes this with reloads and restarts. */
import { readFileSync } from "node:fs";
import type { Locator, Page } from "@playwright/test";
import { encodeLessonLink } from "../src/lesson/lessonLink";
import { figures } from "../src/model/givenLogs/figures";
import { answers, ask, bar, button, downloadVotes, killServer, notices, openClass, setOption, voteOption, withTools } from "./classPages";
import { whileTimePasses } from "./clock";
import { test, type Device } from "./devices";
import { drop, expect, Playground, violations } from "./playground";

const question = (page: Page): Locator => page.getByRole("region", { name: "Question", exact: true });

async function join(device: Device, code: string): Promise<Page> {
  const student = await device();
  await student.goto(`./#class=${code}`);
  return student;
}

/** The teacher shows a paused simulation. */
async function teach(device: Device, isRemembered = false): Promise<{ teacher: Page; playground: Playground; code: string }> {
  const teacher = await device();
  const playground = new Playground(teacher);
  await playground.open();
  return { teacher, playground, code: await openClass(teacher, { isRemembered }) };
}

for (const [speed, stop] of [
  ["Story", 6],
  ["100×", 13],
] as const) {
  test(`at the speed ${speed}, a class is asked about the election after a crash, also after a reload`, async ({ device }) => {
    const { teacher, playground, code } = await teach(device);
    const leader = await playground.elect();
    const student = await join(device, code);
    await setOption(teacher, voteOption, true);
    await playground.order(`crash ${leader}`);
    await playground.setSpeed(stop);
    await button(teacher, "Play").click();
    await whileTimePasses(teacher, () => question(teacher).waitFor());
    await expect(question(student)).toContainText(/S\d asks whether S\d would vote for it in term 2/);
    await expect(question(student)).not.toContainText(leader);
    await answers(student).filter({ hasText: "No" }).click();
    await expect(notices(teacher)).toContainText("1 has answered");

    await teacher.reload();
    await button(teacher, "Show the answers").click();
    await withTools(teacher, (tools) => expect(tools.getByLabel(voteOption)).toBeChecked());
    await button(teacher, "Answer as most have").click();
    await expect(teacher.getByText(/^S\d (says no, as your class wanted|does not answer)/)).toBeVisible();
  });
}

test("a class is not asked about requests that cannot arrive", async ({ device }) => {
  const { teacher, playground } = await teach(device);
  await setOption(teacher, voteOption, true);
  for (const command of ["crash S1", "pause S2", "cut S5 S3", "timeout S5"]) await playground.order(command);
  await expect(question(teacher)).toContainText("S5 asks whether S4 would vote");
  // Without its voter, the question can only be ended.
  await playground.order("crash S4");
  await button(teacher, "Show the answers").click();
  await button(teacher, "End the question").click();
  await expect(question(teacher)).toBeHidden();
});

test("a lesson's question waits during the teacher's own, and returns with its votes and its letters", async ({ device }) => {
  const teacher = await device();
  await teacher.goto("./#learn/06-missed-write/2");
  const student = await join(device, await openClass(teacher));
  await answers(student).last().click();
  await expect(notices(teacher)).toContainText("1 has answered");
  await ask(teacher, { text: "Safe?", lines: ["Sure", "Never"], right: ["Sure"] });
  for (const page of [teacher, student]) await expect(answers(page)).toHaveText([/A\s*Sure/, /B\s*Never/]);
  await expect(button(teacher, "Show what is right")).toHaveCount(0);
  await button(teacher, "Show the answers").click();
  await button(teacher, "Show what is right").click();
  await button(teacher, "End the question").click();

  await expect(notices(teacher)).toContainText("1 has answered");
  await expect(answers(student).last()).toHaveAttribute("aria-pressed", "true");
  const rows = (await downloadVotes(teacher)).map((row) => row.split(",").slice(-6));
  expect(rows.map((cells) => `${cells[5]} ${cells[0]}`)).toEqual(["A 0", "B 0", "C 1"]);
});

test("a phone that has volunteered runs its store again in a new tab, unless it has left the class", async ({ device }) => {
  const { teacher, code } = await teach(device);
  const phone = await device({ viewport: { width: 390, height: 664 }, hasTouch: true, isMobile: true });
  await phone.goto(`./#class=${code}`);
  await button(teacher, "Tools").click();
  await button(teacher, "Make a cluster").click();
  await expect(notices(teacher)).toContainText("Phones can run stores, too.");
  await button(phone, "Run a store on this device instead").click();
  await button(teacher, "Start the cluster").click();
  const runsStore = (page: Page): Locator => page.getByRole("heading", { name: /^This device runs S/ });
  const heading = await runsStore(phone).innerText();

  async function reopen(closed: Page, address: string): Promise<Page> {
    await closed.close();
    const page = await closed.context().newPage();
    await page.goto(address);
    return page;
  }
  let page = phone;
  for (const address of ["./", phone.url()]) {
    page = await reopen(page, address);
    await expect(runsStore(page)).toHaveText(heading);
  }
  await button(page, "Your class is a cluster").click();
  await button(page, "Leave").click();
  await expect((await reopen(page, "./")).getByLabel("The code that your teacher shows")).toBeVisible();
});

test("after a restart, a closed class has its question and its votes, and admits only its devices", async ({ device, server }) => {
  const { teacher, code } = await teach(device);
  const [absent, early, late] = [await join(device, code), await join(device, code), await join(device, code)];
  await expect(bar(teacher)).toContainText("3 devices");
  await ask(teacher, { text: "Safe?", lines: ["Sure", "Never"] });
  await setOption(teacher, "Let nobody else join", true);
  for (const page of [absent, early]) await answers(page).first().click();
  await expect(notices(teacher)).toContainText("2 have answered");
  await absent.close();
  await button(early, "Try it yourself").click();

  await killServer(server, [teacher, early, late]);
  await withTools(teacher, (tools) => expect(tools.getByLabel("Let nobody else join")).toBeDisabled());
  await server.start();
  await expect(bar(teacher)).toContainText("2 devices");
  await expect(bar(early)).toContainText("Only you see this");
  await expect((await join(device, code)).getByRole("alert")).toContainText("lets nobody else join");
  await answers(late).last().click();
  await expect(notices(teacher)).toContainText("3 have answered");
  await button(teacher, "Show the answers").click();
  await expect(answers(late)).toContainText(["2 of 3", "1 of 3"]);
  await button(teacher, "End the question").click();
  await expect(question(late)).toBeHidden();
});

for (const origin of ["file", "link"]) {
  test(`a class continues in a new tab with its lesson from a ${origin}, after a restart`, async ({ device, server }) => {
    const { teacher, code } = await teach(device, true);
    const text = "# Ours\n\nOur own lesson.\n\nLook.\n\n## Safe?\n\n- [x] Sure\n  Yes.\n- [ ] Never\n  No.\n";
    if (origin === "file") {
      await drop(teacher, [{ name: "ours.md", text }]);
      await button(teacher, "Show it to the class").click();
    } else await teacher.goto(`./${await encodeLessonLink(text)}`);
    const student = await join(device, code);
    await answers(student).filter({ hasText: "Sure" }).click();
    await expect(notices(teacher)).toContainText("1 has answered");
    await student.close();
    await teacher.goto("about:blank");
    await server.stop("SIGKILL");
    await server.start();

    const again = await teacher.context().newPage();
    await again.goto("./");
    await button(again, "Classroom").click();
    await button(again, `Continue your class ${code}`).click();
    await expect(notices(again)).toContainText("1 has answered");
    await answers(await join(device, code))
      .filter({ hasText: "Never" })
      .click();
    await expect(notices(again)).toContainText("2 have answered");

    await answers(again).filter({ hasText: "Sure" }).click();
    await expect(button(again, "Vote again")).toBeVisible();
    await again.reload();
    for (const page of [again, await join(device, code)]) {
      await expect(page.getByRole("img", { name: "Right answer" })).toBeVisible();
      await expect(answers(page)).toContainText(["1 of 2", "1 of 2"]);
    }
  });
}

test("a class says who can win in Figure 7, and learns the right answers only from its teacher", async ({ device }) => {
  const { teacher, code } = await teach(device);
  await new Playground(teacher).fromPageMenu("Enter logs");
  const editor = teacher.getByRole("dialog", { name: "Enter logs" });
  await expect(editor).toContainText("Your class does not see this dialog.");
  await editor.getByRole("textbox").fill(figures["7"]);
  await expect(editor.getByText("a, c and d", { exact: true })).toBeVisible();
  await editor.getByRole("button", { name: "Play" }).click();
  const phone = await device({ viewport: { width: 390, height: 664 }, hasTouch: true });
  const received: string[] = [];
  phone.on("websocket", (socket) => socket.on("framereceived", ({ payload }) => received.push(String(payload))));
  await phone.goto(`./#class=${code}`);
  const laptop = await join(device, code);

  await ask(teacher, { text: "Who can win?", right: ["a", "c", "d"] });
  for (const name of ["a", "b", "c", "b"]) await question(phone).getByRole("button", { name, exact: true }).click();
  await expect(answers(phone).and(phone.locator("[aria-pressed=true]"))).toHaveText(["a", "c"]);
  for (const name of ["a", "e"]) await button(laptop, new RegExp(`^${name} on the stage`)).click();
  await expect(notices(teacher)).toContainText("2 have answered");
  await expect.poll(async () => (await downloadVotes(teacher)).map((row) => row.split(",")[4]).join("")).toBe("0201010");
  await button(teacher, "Show the answers").click();
  await expect(question(phone)).toContainText("2 have answered");
  expect(received.join()).toContain("Who can win?");
  expect(received.join()).not.toContain('"right"');

  await new Playground(teacher).fromPageMenu("Present");
  await button(teacher, "Forward").click();
  for (const page of [teacher, phone, laptop]) {
    const right = answers(page).filter({ has: page.getByRole("img", { name: "Right answer" }) });
    await expect(right).toHaveText([/^\s*a/, /^\s*c/, /^\s*d/]);
  }
  expect(await violations(phone, { part: "[aria-label=Question]" })).toEqual([]);
  await button(teacher, "Forward").click();
  await expect(question(phone)).toBeHidden();
});

test("a teacher is told that the class sees one run of Try both", async ({ device }) => {
  const { teacher, playground } = await teach(device);
  await playground.elect();
  await button(teacher, "More controls").click();
  await button(teacher, "Branches").click();
  await button(teacher, "Try both").click();
  await expect(notices(teacher)).toContainText("Of these two runs, your class sees only “");
  await new Playground(teacher).fromPageMenu("Present");
  await expect(teacher.getByRole("main")).toContainText("Your class does not see all of this");
});

test("a class stays where it is while its teacher edits a lesson", async ({ device }) => {
  const { teacher, playground, code } = await teach(device);
  await playground.order("crash S2");
  const early = await join(device, code);
  await expect(new Playground(early).store(/^S2, down/)).toBeVisible();
  await new Playground(teacher).fromPageMenu("Make a lesson");
  await expect(notices(teacher)).toContainText("Your class does not see the editor.");
  await expect(new Playground(await join(device, code)).store(/^S2, down/)).toBeVisible();
});

test("each run from a file waits for its teacher's consent, and so do the names of its stores", async ({ device }) => {
  const { teacher, playground, code } = await teach(device);
  const student = new Playground(await join(device, code));
  const shown: string[] = [];
  teacher.on("websocket", (socket) =>
    socket.on("framesent", ({ payload }) => /^\{"(shown|more)"/.test(String(payload)) && shown.push(String(payload))),
  );
  await teacher.reload();
  await playground.order("crash S2");
  await expect(student.store(/^S2, down/)).toBeVisible();
  const { config } = JSON.parse(readFileSync("../server/raftplay/testdata/version-0.4.0-b97bfa60/run.json", "utf8")) as { config: object };
  for (const stores of [3, 4]) {
    shown.length = 0;
    await drop(teacher, [{ name: "exam.json", text: JSON.stringify({ config: { ...config, stores } }) }]);
    await expect(playground.stores.getByRole("listitem")).toHaveCount(stores);
    await expect(notices(teacher)).toContainText("Your class does not see this run");
    await withTools(teacher, async (tools) => {
      await tools.getByLabel("Your question").fill("Who leads?");
      await expect(tools.getByRole("alert")).toContainText("Your class does not see these stores.");
    });
    expect(shown).toEqual([]);
    await button(teacher, "Show it to the class").click();
    await expect(student.stores.getByRole("listitem")).toHaveCount(stores);
  }
});

test("a student's page sends nothing that is a teacher's", async ({ device }) => {
  const { teacher, playground, code } = await teach(device);
  const student = await device();
  const sent: string[] = [];
  student.on("websocket", (socket) => socket.on("framesent", ({ payload }) => sent.push(String(payload))));
  await student.goto(`./#class=${code}`);
  await playground.order("crash S2");
  await expect(new Playground(student).store(/^S2, down/)).toBeVisible();
  await teacher.goto("./#learn/06-missed-write/2");
  await answers(student).first().click();
  await expect(notices(teacher)).toContainText("1 has answered");
  expect(new Set(sent.flatMap((message) => Object.keys(JSON.parse(message) as object)))).toEqual(new Set(["join", "vote"]));
});

test.describe("with a live cluster that has tokens", () => {
  const operatorToken = "a-token-for-one-test";
  test.use({ stores: 3, operatorToken });

  test("a teacher decides whether the class sees it, and is told that it sees no replay", async ({ device }) => {
    const { teacher, playground, code } = await teach(device);
    const student = await join(device, code);
    await button(teacher, "Live cluster").click();
    await teacher.getByLabel("Token").fill(operatorToken);
    await teacher.keyboard.press("Enter");
    await expect(notices(teacher)).toContainText("your students see its keys and values without a token");
    const leader = await playground.leaderName();
    await expect(new Playground(student).stores.getByRole("listitem")).toHaveCount(5);
    await button(teacher, "Show it to the class").click();
    await expect(new Playground(student).stores.getByRole("listitem")).toHaveCount(3);
    await expect(student.getByText("You can only watch.")).toBeVisible();
    await expect(button(student, "Read")).toHaveCount(0);

    await teacher.reload();
    await playground.menu(leader, "Crash");
    await expect(new Playground(student).store(new RegExp(`^${leader}, down`))).toBeVisible();
    await playground.events
      .getByRole("button", { name: new RegExp(`${leader} stopped answering.* was elected`) })
      .first()
      .click();
    await expect(notices(teacher)).toContainText("Your class does not see this replay.");
    await expect(new Playground(student).store(new RegExp(`^${leader}, down`))).toBeVisible();
    await button(teacher, "Back to now").click();
    await expect(teacher.getByText("Your class does not see")).toHaveCount(0);
  });
});

test("a student who has solved a task at home still follows the class to it", async ({ device }) => {
  const { teacher, code } = await teach(device);
  const task = "Crash S3.\n\n```\ncheck S3 is down\noffer crash S2, crash S3\n```";
  const hash = await encodeLessonLink(["# Ours", "Our own lesson.", "```scene\nseed 68\nuntil S1 leads\n```", task].join("\n\n"));
  const student = await device();
  await student.goto(`./${hash}`);
  await button(student, "crash S3").click();
  await expect(button(student, "Your attempts")).toBeVisible();
  await student.goto("about:blank");

  await teacher.goto(`./${hash}`);
  await student.goto(`./#class=${code}`);
  await expect(button(student, "Hand in your earlier solution…")).toBeVisible();
  await button(student, "crash S2").click();
  await expect(button(student, /^S2 on the stage.*down/)).toBeVisible();
  await expect(button(student, /^S3 on the stage.*down/)).toHaveCount(0);
});
