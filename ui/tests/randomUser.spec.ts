/**
 * A user who combines features at random. After each action there is no error, the main buttons can
 * be pressed, and no open place is too small. `make random-user` takes many more actions.
 */
import { readFileSync } from "node:fs";
import type { Page } from "@playwright/test";
import { readCatalog } from "../tools/gettext/catalogs";
import { Dice } from "../tools/testing/dice";
import { allowTime } from "./clock";
import { test } from "./devices";
import { layoutProblems, reachableControls, type MainButtons } from "./layoutProblems";
import { hiddenLanguageMenu } from "./languageMenu";
import { expect } from "./playground";

const { RAFTPLAY_ACTIONS, RAFTPLAY_SEED } = process.env;
const actionsPerSeed = 50;
const seedsInCI = 2;
const seedCount = RAFTPLAY_ACTIONS ? Number(RAFTPLAY_ACTIONS) / actionsPerSeed : seedsInCI;
const firstSeed = Number(RAFTPLAY_SEED ?? 1);

const phone = { width: 390, height: 664 };
const sizes = [
  phone,
  { width: 1440, height: 790 },
  { width: 1366, height: 650 },
  { width: 1280, height: 720 },
  { width: 1024, height: 700 },
  { width: 820, height: 1100 },
  { width: 750, height: 340 },
];
const lines = [
  ...["put city Kyoto", `put long ${"word".repeat(90)}`, "get city", "crash S77", "help"],
  ...["crash S1", "crash S2", "restart S1", "cut S1 S3", "partition S1 S2", "heal"],
  ...["split g", "split p", "add store", "add S6", "remove S3", "balance", "timeout S3"],
];
const keys = [..."ssbtmlrikpf13?", "PageDown", "PageUp", "Space", "Escape", "Tab", "ArrowLeft", "ArrowRight"];
const addresses = [
  ...["", "", "", "#live", "#live", "#logs", "#rules", "#nowhere", "#run=broken"],
  ...["#learn", "#learn/14-forgotten-vote/5", "#learn/29-many-regions/3"],
];
const recordings = ["findings", "history", "test"];

const chinese = Object.entries(readCatalog("zh-CN").page);

function withTranslations(texts: string): string[] {
  const english = texts.split("|");
  const found = chinese.filter(([key]) => english.includes(key.split("\u0004").at(-1)!));
  return [...english, ...found.flatMap(([, forms]) => forms!)];
}

const mainButtons: MainButtons = {
  always: ["Back", "Play|Pause", "Step", "Tick"].map(withTranslations),
  simulated: ["Write", "Read", "New run", "Cluster", "Menu"].map(withTranslations),
};

/** Returns what it has done. */
type Action = (page: Page, dice: Dice) => Promise<string>;

const click: Action = async (page, dice) => {
  const parts = await page.evaluate(reachableControls);
  if (parts.length === 0) return press(page, dice);
  const { name, x, y } = dice.pick(dice.pick(parts));
  await page.mouse.click(x, y);
  return `click ${name}`;
};

const press: Action = async (page, dice) => {
  const key = dice.pick(keys);
  await page.keyboard.press(key);
  return `press ${key}`;
};

/** Leaves a dialog, a menu or Present first. */
const type: Action = async (page, dice) => {
  await page.keyboard.press("Escape");
  const hasLine = await page.evaluate(() => {
    const line = document.querySelector<HTMLInputElement>("main form input");
    line?.focus();
    line?.select();
    return line === document.activeElement;
  });
  if (!hasLine) return "press Escape";
  const line = dice.pick(lines);
  await page.keyboard.insertText(line);
  await page.keyboard.press("Enter");
  return `type ${line.slice(0, 30)}`;
};

const resize: Action = async (page, dice) => {
  const size = dice.pick(sizes);
  await page.setViewportSize(size);
  return `resize to ${size.width}×${size.height}`;
};

const dragDivider: Action = async (page, dice) => {
  const dividers = await page
    .locator(".dividers [role=separator]")
    .evaluateAll((all) => all.map((one) => one.getBoundingClientRect().toJSON() as DOMRect));
  if (dividers.length === 0) return click(page, dice);
  const { x, y, width, height } = dice.pick(dividers);
  const window = page.viewportSize()!;
  const to = [dice.below(window.width), dice.below(window.height)] as const;
  await page.mouse.move(x + width / 2, y + height / 2);
  await page.mouse.down();
  await page.mouse.move(...to, { steps: 2 });
  await page.mouse.up();
  return `drag a divider to ${to.join(", ")}`;
};

const openAddress: Action = async (page, dice) => {
  const address = dice.pick(addresses);
  await page.evaluate((hash) => void (location.hash = hash), address);
  return `open "${address}"`;
};

const dropRecording: Action = async (page, dice) => {
  const name = `${dice.pick(recordings)}.raftplay`;
  const bytes = [...readFileSync(`../server/raftplay/testdata/version-0.3.0-187e27ff/${name}`)];
  const dataTransfer = await page.evaluateHandle(
    (file) => {
      const data = new DataTransfer();
      data.items.add(new File([new Uint8Array(file.bytes)], file.name));
      return data;
    },
    { name, bytes },
  );
  await page.dispatchEvent("body", "drop", { dataTransfer });
  return `drop ${name}`;
};

const reload: Action = async (page) => {
  await page.reload();
  return "reload";
};

const goBack: Action = async (page) => {
  // The tab began with a blank page, which this does not count.
  if (await page.evaluate("navigation.canGoBack")) await page.goBack();
  return "go back";
};

const switchLanguage: Action = async (page) => {
  const menu = await hiddenLanguageMenu(page);
  const tag = (await menu.inputValue()) === "en" ? "zh-CN" : "en";
  await menu.selectOption(tag, { force: true });
  return `switch to ${tag}`;
};

const weights: [Action, number][] = [
  [click, 30],
  [type, 9],
  [press, 6],
  [resize, 4],
  [openAddress, 3],
  [dragDivider, 2],
  [goBack, 2],
  [reload, 1],
  [switchLanguage, 1],
  [dropRecording, 1],
];
const actions = weights.flatMap(([action, weight]) => Array<Action>(weight).fill(action));

/** Runs in the page. What an action brings about takes a frame, and what that loads another. */
async function awaitFrames(): Promise<void> {
  for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
}

test.use({ stores: 3 });

for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
  test(`a random user with seed ${seed} keeps a page that works`, async ({ server, otherBrowser }) => {
    const dice = new Dice(seed * 7919);
    const viewport = sizes[(seed - 1) % sizes.length];
    const locale = dice.pick(["en", "zh-CN"]);
    const page = await otherBrowser({ viewport, locale, hasTouch: viewport === phone });
    await page.addInitScript(() => {
      if (origin !== "null") localStorage.setItem("raftplay.lessons", "{}");
      // A window in full screen cannot be resized.
      Element.prototype.requestFullscreen = () => Promise.resolve();
    });
    const errors: string[] = [];
    page.on("pageerror", (error) => errors.push(error.stack ?? error.message));
    page.on("dialog", (dialog) => void dialog.accept());
    page.on("filechooser", () => {});
    await page.goto(`http://127.0.0.1:${server.port}/`);

    const done = [`repeat: make random-user SEED=${seed} ACTIONS=${actionsPerSeed}`];
    const check = async (): Promise<void> => {
      await page.evaluate(awaitFrames);
      const message = done.join("; ");
      await expect.poll(() => page.evaluate(layoutProblems, mainButtons), { message }).toEqual([]);
      expect(errors, message).toEqual([]);
    };
    await check();
    for (let count = 0; count < actionsPerSeed; count++) {
      await allowTime(page, 400);
      done.push(await dice.pick(actions)(page, dice));
      await check();
    }
  });
}
