/** What the tests of classes do with the pages of a teacher and of students. */
import { readFileSync } from "node:fs";
import type { Locator, Page } from "@playwright/test";
import type { Server } from "./devices";
import { expect, Playground } from "./playground";

export const button = (page: Page, name: string | RegExp): Locator => page.getByRole("button", { name, exact: typeof name === "string" });
export const bar = (page: Page): Locator => new Playground(page).topBar;
export const notices = (page: Page): Locator => new Playground(page).notices;
export const answers = (page: Page): Locator => page.getByRole("group", { name: "Answers" }).getByRole("button");

export const voteOption = "Ask the class whenever a store asks for a vote";

export const rememberMe = "Remember me on this computer";

/** Returns the code of the class. */
export async function openClass(teacher: Page, { isRemembered = false } = {}): Promise<string> {
  await new Playground(teacher).fromPageMenu("Classroom");
  await button(teacher, "Open a class").click();
  const code = await teacher
    .getByRole("dialog")
    .getByText(/^[A-Z]{5}$/)
    .innerText();
  if (isRemembered) await teacher.getByLabel(rememberMe).check();
  await button(teacher, "Close").click();
  return code;
}

export async function withTools<T>(teacher: Page, use: (tools: Locator) => Promise<T>): Promise<T> {
  await button(teacher, "Tools").click();
  const tools = teacher.getByRole("dialog", { name: "Tools" });
  const result = await use(tools);
  await tools.getByRole("button", { name: "Close", exact: true }).click();
  return result;
}

/** Returns when the server has confirmed it. */
export function setOption(teacher: Page, label: string, isOn: boolean): Promise<void> {
  return withTools(teacher, async (tools) => {
    await tools.getByLabel(label).setChecked(isOn);
    await expect(tools.locator("[aria-busy=true]")).toHaveCount(0);
  });
}

export interface TypedQuestion {
  readonly text: string;
  /** Without any, the class chooses among the stores. */
  readonly lines?: readonly string[];
  readonly right?: readonly string[];
  readonly several?: boolean;
}

export function ask(teacher: Page, question: TypedQuestion): Promise<void> {
  const { text, lines = [], right = [], several } = question;
  return withTools(teacher, async (tools) => {
    await tools.getByLabel("Your question").fill(text);
    await tools.getByRole("textbox", { name: "Answers" }).fill(lines.join("\n"));
    if (several) await tools.getByLabel("Students can choose several answers").check();
    for (const name of right) await tools.getByRole("checkbox", { name, exact: true }).check();
    await button(teacher, "Ask the class").click();
  });
}

/** Presses a button, and returns the text of the file that it offers. */
export async function downloadWith(pressed: Locator): Promise<string> {
  const download = pressed.page().waitForEvent("download");
  await pressed.click();
  return readFileSync(await (await download).path(), "utf8");
}

/** The rows of the table of votes, without its head. */
export function downloadVotes(teacher: Page): Promise<string[]> {
  return withTools(teacher, async () => {
    const file = await downloadWith(button(teacher, "Download the votes"));
    return file.split("\r\n").slice(1, -1);
  });
}

/** Kills the server, and waits until the pages have noticed. */
export async function killServer(server: Server, pages: readonly Page[]): Promise<void> {
  await server.stop("SIGKILL");
  for (const page of pages) await expect(bar(page)).toContainText("Connecting…");
}
