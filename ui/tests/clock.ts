/**
 * The tests' clock for simulated clusters. Real time reaches a simulation in one way only: each request to its core says how much has passed.
 * This clock replaces that number, so a cluster that plays stays where it is until the test lets time pass, however slow the machine is.
 * Lessons and slides always get time, because they stop by themselves.
 */
import type { BrowserContext, Page } from "@playwright/test";
import { RequestSchema } from "../src/pb/sessionpb/v1/session_pb";

interface ClockState {
  /** What the simulations have not been given yet. */
  leftMillis: number;
  /** How far performance.now() is ahead. */
  skippedMillis: number;
  isOff?: boolean;
}

declare const testClock: ClockState;

/** Runs in the page. field: the number of the request's field with the time. */
function replaceElapsedTime(field: number): void {
  /** The core takes no more in one request. */
  const requestMillisMax = 400;
  const clock: ClockState = { leftMillis: 0, skippedMillis: 0 };
  Object.assign(window, { testClock: clock });
  const now = performance.now.bind(performance);
  performance.now = () => now() + clock.skippedMillis;

  const { postMessage } = Worker.prototype;
  Worker.prototype.postMessage = function (message: { kind?: string; bytes: Uint8Array }, options) {
    if (message.kind !== "request" || clock.isOff) return postMessage.call(this, message, options as StructuredSerializeOptions);
    const millis = document.querySelector(".step-card, .slide[aria-busy=true]")
      ? requestMillisMax
      : Math.min(clock.leftMillis, requestMillisMax);
    clock.leftMillis = Math.max(0, clock.leftMillis - millis);
    const micros = millis * 1000;
    // A varint of three bytes. Of two values for a field, protobuf takes the last.
    const elapsed = [field << 3, (micros & 127) | 128, ((micros >> 7) & 127) | 128, micros >> 14];
    const bytes = new Uint8Array(message.bytes.length + elapsed.length);
    bytes.set(message.bytes);
    bytes.set(elapsed, message.bytes.length);
    postMessage.call(this, { ...message, bytes });
  };
}

export async function installClock(context: BrowserContext): Promise<void> {
  await context.addInitScript(replaceElapsedTime, RequestSchema.field.elapsedMicros.number);
}

/** Gives a simulation time, which it takes if it plays. */
export async function allowTime(page: Page, millis: number): Promise<void> {
  await page.evaluate((given) => void (testClock.leftMillis = given), millis);
}

/** Lets a simulation play for this long, or less if its core is slow. The page must be playing. */
export async function passTime(page: Page, millis: number): Promise<void> {
  await allowTime(page, millis);
  await page.waitForFunction(() => testClock.leftMillis === 0);
}

/** Lets time pass as fast as the page can show it, until wait has ended. That should be where playback pauses by itself. */
export async function whileTimePasses(page: Page, wait: () => Promise<void>): Promise<void> {
  await page.evaluate(() => void (testClock.leftMillis = Infinity));
  await wait();
  await page.evaluate(() => void (testClock.leftMillis = 0));
}

export async function useRealTime(page: Page): Promise<void> {
  await page.evaluate(() => void (testClock.isOff = true));
}

/** Takes a reader's second, without waiting for it. A lesson ignores a press that comes sooner after the end of a step. */
export async function read(page: Page): Promise<void> {
  await page.evaluate(() => void (testClock.skippedMillis += 1000));
}
