/** What the next user of a computer gets of a token and of a teacher's class. browsers/secrets.spec.ts has Firefox and WebKit. */
import type { Page } from "@playwright/test";
import { answers, ask, bar, button, downloadVotes, notices, openClass, rememberMe } from "./classPages";
import { test, type Device } from "./devices";
import { expect, Playground } from "./playground";

/** Does what a browser does when a tab is closed and reopened a minute later: the new tab has the address and the sessionStorage of the old one. */
async function closeAndReopen(page: Page): Promise<Page> {
  const address = page.url();
  await page.goto("./healthz");
  const stored = await page.evaluate(() => ({ ...sessionStorage }) as Record<string, string>);
  await page.close();
  const reopened = await page.context().newPage();
  await reopened.addInitScript(() => {
    const now = Date.now.bind(Date);
    Date.now = () => now() + 60_000;
  });
  await reopened.goto("./healthz");
  await reopened.evaluate((items) => Object.entries(items).forEach(([key, value]) => sessionStorage.setItem(key, value)), stored);
  await reopened.goto(address);
  return reopened;
}

/** All that the browser has stored for the page, as text. */
function allStored(page: Page): Promise<string> {
  return page
    .context()
    .storageState({ indexedDB: true })
    .then(async (state) => JSON.stringify([state, await page.evaluate(() => ({ ...sessionStorage }))]));
}

async function classWithVote(device: Device, isRemembered: boolean): Promise<{ teacher: Page; code: string; secret: string }> {
  const teacher = await device();
  let secret = "";
  teacher.on("websocket", (socket) =>
    socket.on("framereceived", ({ payload }) => (secret ||= /"secret":"(\w+)"/.exec(String(payload))?.[1] ?? "")),
  );
  await new Playground(teacher).open();
  const code = await openClass(teacher, { isRemembered });
  await ask(teacher, { text: "Is it safe?", lines: ["Sure", "Never"] });
  const student = await device();
  await student.goto(`./#class=${code}`);
  await answers(student).first().click();
  await expect(notices(teacher)).toContainText("1 has answered");
  await student.close();
  return { teacher, code, secret };
}

test.describe("with a live cluster that has tokens", () => {
  const operatorToken = "a-token-for-one-test";
  test.use({ stores: 1, operatorToken });

  test("a token outlasts a reload, but not a tab that is closed and reopened", async ({ device }) => {
    const page = await device();
    await page.goto("./#live");
    await page.getByLabel("Token").fill(operatorToken);
    await page.keyboard.press("Enter");
    await expect(new Playground(page).badge(/^Live · /)).toBeVisible();
    await page.reload();
    await expect(new Playground(page).badge(/^Live · /)).toBeVisible();
    // So a tab that crashes leaves nothing.
    expect(await allStored(page)).not.toContain(operatorToken);

    const reopened = await closeAndReopen(page);
    await expect(reopened.getByLabel("Token")).toHaveValue("");
    expect(await allStored(reopened)).not.toContain(operatorToken);
  });
});

test("a teacher's class outlasts a reload, but not a closed tab, which only leaves the votes", async ({ device }) => {
  const { teacher, code, secret } = await classWithVote(device, true);
  await button(teacher, /^Code /).click();
  await teacher.getByLabel(rememberMe).uncheck();
  await button(teacher, "Close").click();
  await teacher.reload();
  await expect(notices(teacher)).toContainText("1 has answered");

  const next = await closeAndReopen(teacher);
  await expect(next.getByRole("alert")).toContainText("This tab can no longer teach your class.");
  await expect(bar(next)).not.toContainText(`Code ${code}`);
  expect(await allStored(next)).not.toContain(secret);
  await expect(next.getByRole("region", { name: "Votes of your classes" })).toContainText(code);
});

test("the votes of a teacher who is not remembered outlast a reload and a restart", async ({ device, server }) => {
  const { teacher } = await classWithVote(device, false);
  const votes = await downloadVotes(teacher);
  // The page that follows the reload only reaches the new server.
  let isRestarted = false;
  await teacher.routeWebSocket(/api\/classroom/, (socket) => (isRestarted ? socket.connectToServer() : socket.close()));
  await teacher.reload();
  await expect(bar(teacher)).toContainText("Connecting…");
  await new Playground(teacher).order("crash S2");
  await server.stop("SIGKILL");
  await server.start();
  isRestarted = true;
  await expect(notices(teacher)).toContainText("1 has answered");
  expect(await downloadVotes(teacher)).toEqual(votes);
});

test("a teacher who is remembered goes on in a reopened tab, and has the votes after the end", async ({ device }) => {
  const { teacher, code, secret } = await classWithVote(device, true);
  const again = await closeAndReopen(teacher);
  await expect(notices(again)).toContainText("1 has answered");
  await button(again, /^Code /).click();
  await button(again, "End the class").click();
  await button(again, "End it").click();
  await new Playground(again).fromPageMenu("Classroom");
  const kept = again.getByRole("region", { name: "Votes of your classes" });
  await expect(kept.getByRole("listitem")).toHaveText([new RegExp(`${code}.*1 question`)]);
  expect(await allStored(again)).not.toContain(secret);
  await button(again, "Delete").click();
  await button(again, "Delete them").click();
  await expect(kept).toBeHidden();
  await expect.poll(() => allStored(again)).not.toContain("Is it safe?");
});
