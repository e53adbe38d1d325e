/** Measures the page: its start, its frames during playback, and the path from events in wasm to the page's state. Prints a
 *  table with the medians of several rounds. Flags select parts: --logs for the page with the table of logs open, --slow for
 *  playback on a slow processor, --jumps for going to any instant of a long run, --first for a first visit on a slow network,
 *  --long for a long session, --present for Present, --map for the map of a live cluster, --given for given logs, --find for the search,
 *  --rules for the panel of rules, --step for Step, --work for saving and Your runs, --grade for grading homework,
 *  --code for the tab Code, --page for the rest.
 *  If RAFTPLAY_BEFORE names the program of another commit, --turns compares playback and the first click with it, and --rules playback
 *  and simulation. */
import { chromium } from "@playwright/test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { commonArgs, executablePath } from "../chromium.js";
import { addressedLesson, firstMinute, firstMinuteInChinese, firstVisit, visitBytesMax } from "./firstVisit.mjs";
import { measureCode } from "./code.mjs";
import { measureFind } from "./find.mjs";
import { measureGivenLogs } from "./givenLogs.mjs";
import { measureGrading } from "./grading.mjs";
import { measureLongSession } from "./longSession.mjs";
import { measureMap } from "./manyRegions.mjs";
import { reducerSpeeds } from "./reducer.mjs";
import { measureRules } from "./rules.mjs";
import { coldStart, pauseFrames, playback, presentation } from "./page.mjs";
import { measureStep } from "./step.mjs";
import { median, medians, printRow } from "./table.mjs";
import { measureWork } from "./yourRuns.mjs";
import { followSpeeds, openChart, panAndZoom, playLongRun, scrub, stepBack } from "./timeTravel.mjs";

const port = Number(process.env.RAFTPLAY_PORT ?? 8379);
const flags = process.argv.slice(2);
const wants = (part) => flags.length === 0 || flags.includes(`--${part}`);
const rounds = 7;

async function startServer(program = "../bin/raftplay", ownPort = port) {
  const server = spawn(program, ["serve", "--temporary", "--listen", `127.0.0.1:${ownPort}`], { stdio: ["ignore", "pipe", "inherit"] });
  await once(server.stdout, "data");
  return server;
}

async function measureReducer() {
  const speeds = await reducerSpeeds();
  printRow("bare loop of five RawNodes in wasm, same run (messages/s)", Math.round(speeds.bare));
  printRow("checked, recorded, decoded and reduced (messages/s)", Math.round(speeds.whole));
  printRow("share of the bare loop", (speeds.whole / speeds.bare).toFixed(2), "0.20", speeds.whole / speeds.bare >= 0.2);
  printRow("decoded and reduced, share of the bare loop", (speeds.reducer / speeds.bare).toFixed(2), "0.20", speeds.reducer / speeds.bare >= 0.2);
}

async function measurePage(browser, url) {
  const { paintMillis, stepMillis } = await medians(rounds, () => coldStart(browser, url));
  printRow("cold start: first paint (ms)", paintMillis.toFixed(0));
  printRow("cold start: first possible step (ms)", stepMillis.toFixed(0), "800", stepMillis <= 800);
  // One percent is only six frames, so single runs vary widely.
  const frames = await medians(rounds, () => playback(browser, url));
  printRow("playback: main-thread work per frame, median (ms)", frames.workMillisMedian.toFixed(1));
  printRow("playback: main-thread work per frame, p95 (ms)", frames.workMillisP95.toFixed(1), "8", frames.workMillisP95 <= 8);
  printRow("playback: main-thread work per second (ms)", frames.workMillisPerSecond.toFixed(0));
  printRow("playback: dropped frames (%)", frames.droppedPercent.toFixed(1), "under 1", frames.droppedPercent < 1);
  printRow("playback: tasks over 50 ms", frames.longTasks, "0", frames.longTasks === 0);
  printRow("playback: longest task (ms)", frames.longestMillis.toFixed(0), "50");
  printRow("playback: frames", frames.frames);
  const pause = median(await pauseFrames(browser, url, rounds));
  printRow("Pause at 100× takes effect, median (frames)", pause, "6", pause <= 6);
  const longRun = await playLongRun(browser, url);
  for (const chart of ["Messages", "Clients"]) {
    const millis = await panAndZoom(longRun, chart);
    const middle = median(millis);
    printRow(`${chart.toLowerCase()} of 100,000 events: pan or zoom, median (ms)`, middle.toFixed(1), "16", middle <= 16);
    printRow(`${chart.toLowerCase()} of 100,000 events: pan or zoom, worst (ms)`, Math.max(...millis).toFixed(1));
  }
  await longRun.context().close();
  const { ready, fork } = await followSpeeds(browser);
  printRow("the core is ready at any of them, median (ms)", median(ready).toFixed(0), "100", median(ready) <= 100);
  printRow("the core is ready at any of them, worst (ms)", Math.max(...ready).toFixed(0), "200", Math.max(...ready) <= 200);
  printRow("a second world starts there, worst (ms)", Math.max(...fork).toFixed(0), "200", Math.max(...fork) <= 200);
}

async function measureSlowPlayback(browser, url) {
  const { droppedPercent, stillPercent, workMillisPerSecond } = await medians(3, () => playback(browser, url, 4));
  printRow("playback on a processor slowed down by 4: dropped frames (%)", droppedPercent.toFixed(1), "under 2", droppedPercent < 2);
  printRow("the same, only frames in which nothing moved (%)", stillPercent.toFixed(1));
  printRow("the same, main-thread work per second (ms)", workMillisPerSecond.toFixed(0));
}

/** Each run has a new page, so that its first jumps count. */
async function measureJumps(browser, url) {
  const { middle, worst } = await medians(3, async () => {
    const longRun = await playLongRun(browser, url);
    await openChart(longRun, "Messages");
    const millis = await scrub(longRun);
    await longRun.context().close();
    return { middle: median(millis), worst: Math.max(...millis) };
  });
  printRow("any instant of 100,000 events, median (ms)", middle.toFixed(1), "16", middle <= 16);
  printRow("any instant of 100,000 events, worst (ms)", worst.toFixed(1), "50", worst <= 50);
}

async function measureLogs(browser, url) {
  const longRun = await playLongRun(browser, url);
  const millis = await stepBack(longRun);
  printRow("logs open: a step back in 100,000 events, median (ms)", median(millis).toFixed(1), "16", median(millis) <= 16);
  printRow("logs open: a step back in 100,000 events, worst (ms)", Math.max(...millis).toFixed(1));
  await longRun.context().close();
}

async function measurePresent(browser, url) {
  const { droppedPercent, stillPercent, workMillisP95 } = await medians(rounds, () => presentation(browser, url));
  printRow("Present at 1920×1080: dropped frames (%)", droppedPercent.toFixed(1), "under 1", droppedPercent < 1);
  printRow("the same, only frames in which nothing moved (%)", stillPercent.toFixed(1));
  printRow("the same, main-thread work per frame, p95 (ms)", workMillisP95.toFixed(1));
}

async function measureFirstVisit(browser) {
  // The network decides these times, so they vary little.
  const { moveMillis, clickMillis, wasmMillis, bytes, later } = await medians(3, async () => {
    const visit = await firstVisit(browser, port, firstMinute);
    const inChinese = await firstVisit(browser, port, firstMinuteInChinese);
    return { ...visit, later: inChinese.clickMillis - visit.clickMillis };
  });
  printRow("1.6 Mbit/s, 150 ms: the first picture moves (ms)", moveMillis.toFixed(0), "1000", moveMillis <= 1000);
  printRow("1.6 Mbit/s, 150 ms: first click (ms)", clickMillis.toFixed(0), "1500", clickMillis <= 1500);
  printRow("1.6 Mbit/s, 150 ms: the wasm has arrived (ms)", wasmMillis.toFixed(0));
  printRow("first click in Chinese, later than in English (ms)", later.toFixed(0), "500", later <= 500);
  const lesson = await firstVisit(browser, port, addressedLesson);
  printRow("first click in a lesson that is opened by its address (ms)", lesson.clickMillis.toFixed(0));
  printRow("received on a first visit until the core runs (MB)", (bytes / 1e6).toFixed(3), visitBytesMax / 1e6, bytes <= visitBytesMax);
}

/** The machine's speed changes by the minute, so the two programs take turns. */
async function compareInTurns(browser, program) {
  const otherPort = port + 2;
  const other = await startServer(program, otherPort);
  try {
    const ratios = await medians(rounds, async () => {
      const [before, now] = [await measureOnce(browser, otherPort), await measureOnce(browser, port)];
      return { work: now.work / before.work, frame: now.frame / before.frame, click: now.click / before.click };
    });
    printRow("playback: main-thread work, as a share of that before", ratios.work.toFixed(2), "1", ratios.work <= 1);
    printRow("the same for a frame, p95", ratios.frame.toFixed(2), "1", ratios.frame <= 1);
    printRow("first click, as a share of the time before", ratios.click.toFixed(2), "1", ratios.click <= 1);
  } finally {
    other.kill("SIGTERM");
  }
}

async function measureRulesInTurns(browser, url, program) {
  const otherPort = port + 2;
  const other = program && (await startServer(program, otherPort));
  try {
    await measureRules(browser, url, other ? { program, url: `http://127.0.0.1:${otherPort}/` } : null, 3);
  } finally {
    if (other) other.kill("SIGTERM");
  }
}

async function measureOnce(browser, serverPort) {
  const { workMillisPerSecond, workMillisP95 } = await playback(browser, `http://127.0.0.1:${serverPort}/`);
  // The first picture of the last release stands still.
  const { clickMillis } = await firstVisit(browser, serverPort, { ...firstMinute, moves: false });
  return { work: workMillisPerSecond, frame: workMillisP95, click: clickMillis };
}

printRow("page, Chromium and Node", "median", "target");
if (wants("page")) await measureReducer();

const server = await startServer();
const browser = await chromium.launch({ executablePath, args: commonArgs });
try {
  const url = `http://127.0.0.1:${port}/`;
  if (wants("first")) await measureFirstVisit(browser);
  if (wants("page")) await measurePage(browser, url);
  if (wants("turns") && process.env.RAFTPLAY_BEFORE) await compareInTurns(browser, process.env.RAFTPLAY_BEFORE);
  if (wants("slow")) await measureSlowPlayback(browser, url);
  if (wants("jumps")) await measureJumps(browser, url);
  if (wants("logs")) await measureLogs(browser, url);
  if (wants("present")) await measurePresent(browser, url);
  if (wants("step")) await measureStep(browser, url, rounds);
  if (wants("given")) await measureGivenLogs(browser, url, rounds);
  if (wants("find")) await measureFind(browser, url);
  if (wants("rules")) await measureRulesInTurns(browser, url, process.env.RAFTPLAY_BEFORE);
  if (wants("code")) await measureCode(browser, url, 5);
  if (wants("map")) await measureMap(browser, port + 1);
  if (wants("work")) await measureWork(browser, url, rounds);
  if (wants("grade")) await measureGrading(browser, url);
  if (wants("long")) await measureLongSession(browser, url);
} finally {
  await browser.close();
  server.kill("SIGTERM");
}
