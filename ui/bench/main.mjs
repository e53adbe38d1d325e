/** Measures the page: its start, its frames during playback, and the path from events in wasm to the page's state. Prints a
 *  table with the medians of several rounds. Flags select parts: --logs for the page with the table of logs open, --slow for
 *  playback on a slow processor, --jumps for going to any instant of a long run, --first for a first visit on a slow network,
 *  --long for a long session, --page for the rest. */
import { chromium } from "@playwright/test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { executablePath } from "../chromium.js";
import { addressedLesson, firstMinute, firstMinuteInChinese, firstVisit } from "./firstVisit.mjs";
import { measureLongSession } from "./longSession.mjs";
import { reducerSpeeds } from "./reducer.mjs";
import { coldStart, pauseFrames, playback } from "./page.mjs";
import { followSpeeds, panAndZoom, playLongRun, scrub, stepBack } from "./timeTravel.mjs";

const port = Number(process.env.RAFTPLAY_PORT ?? 8379);
const flags = process.argv.slice(2);
const wants = (part) => flags.length === 0 || flags.includes(`--${part}`);
const rounds = 7;

export function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

function printRow(what, value, target = "", met = true) {
  const note = met ? "" : "  not met, see docs/benchmarks.md";
  console.log(`${what.padEnd(66)} ${String(value).padStart(12)} ${String(target).padStart(23)}${note}`);
}

async function startServer() {
  const server = spawn("../bin/raftplay", ["serve", "--listen", `127.0.0.1:${port}`], { stdio: ["ignore", "pipe", "inherit"] });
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
  const starts = [];
  for (let i = 0; i < rounds; i++) starts.push(await coldStart(browser, url));
  printRow("cold start: first paint (ms)", median(starts.map((s) => s.paintMillis)).toFixed(0));
  const step = median(starts.map((s) => s.stepMillis));
  printRow("cold start: first possible step (ms)", step.toFixed(0), "800", step <= 800);
  const frames = await playback(browser, url);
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
  const runs = [];
  for (let i = 0; i < 3; i++) runs.push(await playback(browser, url, 4));
  const [dropped, still, work] = ["droppedPercent", "stillPercent", "workMillisPerSecond"].map((figure) => median(runs.map((r) => r[figure])));
  printRow("playback on a processor slowed down by 4: dropped frames (%)", dropped.toFixed(1), "under 2", dropped < 2);
  printRow("the same, only frames in which nothing moved (%)", still.toFixed(1));
  printRow("the same, main-thread work per second (ms)", work.toFixed(0));
}

/** Each run has a new page, so that its first jumps count. */
async function measureJumps(browser, url) {
  const runs = [];
  for (let i = 0; i < 3; i++) {
    const longRun = await playLongRun(browser, url);
    await longRun.getByRole("tab", { name: "Messages" }).click();
    runs.push(await scrub(longRun));
    await longRun.context().close();
  }
  const [middle, worst] = [median(runs.map(median)), median(runs.map((millis) => Math.max(...millis)))];
  printRow("any instant of 100,000 events, median (ms)", middle.toFixed(1), "16", middle <= 16);
  printRow("any instant of 100,000 events, worst (ms)", worst.toFixed(1), "50", worst <= 50);
}

async function measureLogs(browser, url) {
  // One percent is only six frames, so single runs vary widely.
  const runs = [];
  for (let i = 0; i < rounds; i++) runs.push(await playback(browser, url, 1, "Logs"));
  const [droppedPercent, workMillisP95] = [median(runs.map((r) => r.droppedPercent)), median(runs.map((r) => r.workMillisP95))];
  printRow("logs open: playback, dropped frames (%)", droppedPercent.toFixed(1), "under 1", droppedPercent < 1);
  printRow("logs open: playback, main-thread work per frame, p95 (ms)", workMillisP95.toFixed(1), "8", workMillisP95 <= 8);
  const longRun = await playLongRun(browser, url);
  const millis = await stepBack(longRun);
  printRow("logs open: a step back in 100,000 events, median (ms)", median(millis).toFixed(1), "16", median(millis) <= 16);
  printRow("logs open: a step back in 100,000 events, worst (ms)", Math.max(...millis).toFixed(1));
  await longRun.context().close();
}

async function measureFirstVisit(browser) {
  const visits = [];
  // The network decides these times, so they vary little.
  const inChinese = [];
  for (let i = 0; i < 3; i++) {
    visits.push(await firstVisit(browser, port, firstMinute));
    inChinese.push(await firstVisit(browser, port, firstMinuteInChinese));
  }
  const share = median(visits.map((v) => v.clickMillis / v.wasmMillis));
  printRow("1.6 Mbit/s, 150 ms: first click (ms)", median(visits.map((v) => v.clickMillis)).toFixed(0));
  printRow("1.6 Mbit/s, 150 ms: the wasm has arrived (ms)", median(visits.map((v) => v.wasmMillis)).toFixed(0));
  printRow("first click, share of the time until the wasm has arrived", share.toFixed(2), "0.33", share <= 1 / 3);
  const later = median(inChinese.map((v, i) => v.clickMillis - visits[i].clickMillis));
  printRow("first click in Chinese, later than in English (ms)", later.toFixed(0), "500", later <= 500);
  const lesson = await firstVisit(browser, port, addressedLesson);
  printRow("the same in a lesson that is opened by its address", (lesson.clickMillis / lesson.wasmMillis).toFixed(2));
  const megabytes = median(visits.map((v) => v.bytes)) / 1e6;
  printRow("received on a first visit until the core runs (MB)", megabytes.toFixed(3), "2.0", megabytes <= 2);
}

printRow("page, Chromium and Node", "median", "target");
if (wants("page")) await measureReducer();

const server = await startServer();
const browser = await chromium.launch({
  executablePath,
  args: [
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
  ],
});
try {
  const url = `http://127.0.0.1:${port}/`;
  if (wants("first")) await measureFirstVisit(browser);
  if (wants("page")) await measurePage(browser, url);
  if (wants("slow")) await measureSlowPlayback(browser, url);
  if (wants("jumps")) await measureJumps(browser, url);
  if (wants("logs")) await measureLogs(browser, url);
  if (wants("long")) await measureLongSession(browser, url, { median, printRow });
} finally {
  await browser.close();
  server.kill("SIGTERM");
}
