/** What record.ts, which writes the page's part of a baseline, shares with the tests that read it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { gunzipSync } from "node:zlib";
import type { Locator, Page } from "@playwright/test";
import { expect, test as base, Playground } from "../playground";
import type { Stored } from "./storage";

export const testdata = "../server/raftplay/testdata";

/** The baselines that have a file. */
export function releasesWith(file: string): string[] {
  const releases = readdirSync(testdata).filter((name) => name.startsWith("version-") && existsSync(join(testdata, name, file)));
  if (releases.length === 0) throw new Error(`no baseline has ${file}`);
  return releases;
}

export function load(release: string, file: string): unknown {
  return JSON.parse(gunzipSync(readFileSync(join(testdata, release, file))).toString());
}

/** The content of visit.json.gz: a browser that has shared a run and begun the course. */
export interface Visit {
  readonly stored: Stored;
  readonly version: string;
  /** Of the run, which is also in run.json and link.txt. */
  readonly hash: string;
  /** The names of all lessons and challenges. */
  readonly lessons: readonly string[];
}

/** The content of class.json.gz: a class whose cluster has committed `put city Kyoto`. The student's device has a store. */
export interface Class {
  readonly code: string;
  readonly teacher: Stored;
  readonly student: Stored;
}

/**
 * The content of class-record.json.gz: a class that lets nobody else join. Two students have answered "Who leads?", which has ended, and
 * "Safe?", whose right answers "Sure" and "Mostly" the teacher has not revealed yet. The saved student has chosen these two.
 */
export interface ClassRecord extends Class {
  /** The rows of the table that the teacher has downloaded. */
  readonly votes: readonly string[];
}

/** The content of own-lesson.json.gz: a teacher has written a lesson with a question and a task, and a student has solved the task. */
export interface OwnLesson {
  /** The text of the lesson, which is the open draft. */
  readonly text: string;
  /** The text of the teacher's other draft. */
  readonly otherDraft: string;
  /** What the teacher has typed under "Enter logs". */
  readonly givenLogs: string;
  readonly teacher: Stored;
  /** #lesson=… */
  readonly link: string;
  /** The tab in which the student has solved the task, with `crash S2` and `crash S3`. */
  readonly student: Stored;
  /** #solution=… */
  readonly solution: string;
}

/** The content of files.json.gz: a browser that has opened a lesson, logs and recordings, and whose user has then chosen Chinese. */
export interface Files {
  readonly stored: Stored;
  /** The address of step 2 of a lesson with an image. */
  readonly lesson: string;
  /** The address of the logs of m1, m2 and m3. */
  readonly logs: string;
  /** Saved from logs, and opened again. findings: what `raftplay explain --findings` says about these logs. */
  readonly recordings: readonly { readonly address: string; readonly findings: readonly Finding[] }[];
}

export interface Finding {
  readonly text: string;
  /** As the page showed it, with the names of members. */
  readonly evidence: readonly string[];
  readonly advice: readonly string[];
}

/** The content of NAME.tab.json.gz: a tab with the run that it has exported as NAME.json. */
export interface Tab {
  readonly stored: Stored;
  readonly link: string;
  readonly hash: string;
  /** What the stage says about the run's settings. */
  readonly onStage: readonly string[];
}

/** The content of history.json.gz: what the page shows of the history in history.raftplay. */
export interface History {
  /** The text of each entry that can be replayed, with times in UTC. */
  readonly entries: readonly string[];
}

/** The content of rules.json.gz. */
export interface Rules {
  /** What can follow #rules/. */
  readonly names: readonly string[];
}

interface Server {
  readonly url: string;
  readonly endpoints: string;
  /** Ends it with SIGKILL. */
  readonly kill: () => Promise<void>;
}

/** Every test has a server of its own, with classes and a live cluster. */
export const test = base.extend<{ program: string; dataDir: string; server: Server }>({
  program: ["../bin/raftplay", { option: true }],
  dataDir: ["", { option: true }],
  server: async ({ program, dataDir }, use) => {
    const args = ["serve", "--classroom", "--stores", "3", "--listen", "127.0.0.1:0"];
    if (dataDir) args.push("--data-dir", dataDir);
    const process = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
    const ended = once(process, "exit");
    let url = "";
    let endpoints = "";
    for await (const line of createInterface({ input: process.stdout })) {
      url ||= /http:\S+/.exec(line)?.[0] ?? "";
      endpoints ||= /^endpoints (\S+)/.exec(line)?.[1] ?? "";
      if (url && endpoints) break;
    }
    const kill = async (): Promise<void> => {
      process.kill("SIGKILL");
      await ended;
    };
    await use({ url, endpoints, kill });
    process.kill();
    await ended;
  },
  baseURL: ({ server }, use) => use(server.url),
});

/** Changes the address of the open page, as a user does. */
export async function enterAddress(page: Page, hash: string): Promise<void> {
  await page.evaluate((to) => void (location.hash = to), hash);
}

/** Chooses files in the dialog of #logs. */
export async function openFiles(page: Page, files: Parameters<Locator["setInputFiles"]>[0]): Promise<void> {
  await page.getByRole("dialog").getByLabel("Files").setInputFiles(files);
}

const answerOn = (page: Page): Locator => page.getByRole("region", { name: "What the logs show" });

/** Opens a finding of a recording, and returns its lines of evidence. The first one is open at the beginning. */
export async function openFinding(page: Page, at: number, text: string): Promise<Locator> {
  await expect(answerOn(page), "a finding").toContainText(text);
  if (at > 0) await answerOn(page).locator("summary").nth(at).click();
  return answerOn(page).getByRole("list", { name: "Evidence" }).getByRole("listitem");
}

export async function expectFindings(page: Page, findings: readonly Finding[]): Promise<void> {
  for (const [at, { text, evidence, advice }] of findings.entries()) {
    await expect(await openFinding(page, at, text), `the evidence of: ${text}`).toContainText(evidence);
    for (const sentence of advice) await expect(answerOn(page), `the advice of: ${text}`).toContainText(sentence.replaceAll("`", ""));
  }
}

/** Opens the dialog for sharing, and returns the hash of the run. */
export async function shareRun(page: Page): Promise<string> {
  await new Playground(page).button("Share").click();
  const hash = page.getByTestId("run-hash");
  await expect(hash).toHaveText(/^[0-9a-f]{64}$/);
  return (await hash.textContent())!;
}

/** The entry of history.raftplay about the crash of its leader. */
export const leaderCrash = /S3 stopped answering.* was elected.*S3 came back/;

/** Opens history.raftplay, and returns the entries of its history that can be replayed. */
export async function openHistory(page: Page, file: string): Promise<Locator> {
  await page.goto("./#logs");
  await openFiles(page, file);
  await expect(page).toHaveURL(/#recording\//);
  const entries = new Playground(page).events.getByRole("button", { name: /Replay$/ });
  await expect(entries.filter({ hasText: leaderCrash })).toBeVisible();
  return entries;
}

export const lessonSource = (page: Page): Locator => page.getByRole("textbox", { name: "The lesson, in Markdown" });
