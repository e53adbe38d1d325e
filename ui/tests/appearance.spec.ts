import { mkdirSync } from "node:fs";
import type { Page, ViewportSize } from "@playwright/test";
import { expect, skipAhead, test, violations, type Playground } from "./playground";

test.use({ everythingOpen: true });

const sizes = [
  { width: 1440, height: 900 },
  { width: 1024, height: 768 },
  { width: 390, height: 844 },
] as const;

/** A cluster with a leader, messages in flight, a store that is down, and several responses. */
async function busy(playground: Playground): Promise<void> {
  const leader = await playground.elect();
  await playground.run("put lang Go", "ok");
  await playground.run("put city Oslo", "ok");
  await playground.run(`@${leader === "S1" ? "S2" : "S1"} get lang`, "not leader");
  await playground.order(`crash ${leader === "S5" ? "S4" : "S5"}`);
  await playground.order("put city Kyoto");
  await playground.button("Next message").click();
  await playground.button("Next message").click();
}

/** Several regions. The one shown has a joint configuration, a store without a peer, one that is down, and compacted logs. */
async function divided(playground: Playground): Promise<void> {
  const leader = await playground.elect();
  const others = ["S1", "S2", "S3", "S4", "S5"].filter((name) => name !== leader);
  for (const line of ["put apple 1", "put melon 2", "put zebra 3", "split m"]) await playground.run(line, "ok");
  await playground.tab("Regions");
  await playground.until("0.5 s pass");
  await expect(playground.regions.getByRole("button", { name: /^Region 2, .*, leader S/ })).toBeVisible();
  await playground.run("split t", "ok");
  await expect(playground.regions.getByRole("button")).toHaveCount(3);
  await playground.order("add store");
  await expect(playground.stores.getByRole("listitem")).toHaveCount(6);
  for (const line of ["#2 put nut 4", "#2 compact", "#2 add learner S7"]) await playground.run(line, "ok");
  await playground.until("1 s pass");
  await expect(playground.store(/^S7, learner/)).toBeVisible();
  await playground.run(`#2 change promote S7 remove ${others[0]} --explicit`, "ok");
  await playground.order(`crash ${others[3]}`);
  await playground.order("#2 put pear 5");
  await playground.button("Next message").click();
}

/** Many faults at once: a partition, changed links, a paused store, disk and clock faults, and held messages. */
async function broken(playground: Playground): Promise<void> {
  const leader = await playground.elect();
  await playground.run("put lang Go", "ok");
  const [one, two, three, four] = ["S1", "S2", "S3", "S4", "S5"].filter((name) => name !== leader);
  const lines = [
    `partition ${one} ${two}`,
    `clog ${leader} > ${three}`,
    `loss 20% ${three} > ${four}`,
    `pause ${one}`,
    `clock ${two} 2x +5s`,
    `disk ${three} full`,
    `disk ${two} slow`,
    `crash ${four} before sync`,
    `lose heartbeat from ${one}`,
    "put city Kyoto",
  ];
  for (const line of lines) await playground.order(line);
  for (let i = 0; i < 3; i++) await playground.button("Next message").click();
}

/** Opens the partition tool, a link's menu and its settings. */
async function tools(playground: Playground, page: Page, check: (part: string) => Promise<void>): Promise<void> {
  await playground.fromClusterMenu("Partition…");
  await page.getByRole("dialog", { name: "Partition" }).getByRole("checkbox", { name: "S1" }).check();
  await check("main");
  await page.keyboard.press("Escape");
  await playground.stage.getByRole("button", { name: /^Link S1 – S2/ }).focus();
  await page.keyboard.press("Enter");
  await check("[role=menu]");
  await page.getByRole("menuitem", { name: /^Settings of S1 → S2/ }).click();
  await expect(page.getByRole("dialog", { name: "Link S1 → S2" })).toBeVisible();
  await check("dialog[open]");
  await page.keyboard.press("Escape");
}

/** Opens each dialog. */
async function dialogs(playground: Playground, page: Page, check: (part: string) => Promise<void>): Promise<void> {
  for (const [open, title] of [
    ["Share", "Share this run"],
    ["Keyboard shortcuts and help", "Keyboard shortcuts and help"],
    ["New run", "New run"],
  ]) {
    await playground.fromPageMenu(open);
    const dialog = page.getByRole("dialog", { name: title });
    await expect(dialog).toBeVisible();
    await check("dialog[open]");
    await page.keyboard.press("Escape");
    await expect(dialog).toBeHidden();
  }
  await playground.button("Search").click();
  await page.getByRole("combobox").fill("restart");
  await check("dialog[open]");
  await page.keyboard.press("Escape");
  await playground.button("Menu").click();
  await playground.button("Scenes").waitFor();
  await check(":popover-open");
  await page.keyboard.press("Escape");
}

/** Opens a region's menu. */
async function menus(playground: Playground, page: Page, check: (part: string) => Promise<void>): Promise<void> {
  await playground.tab("Regions");
  await page.getByRole("button", { name: "Actions for region 2" }).click();
  await expect(page.getByRole("menuitem", { name: "Leave the joint configuration" })).toBeVisible();
  await check("[role=menu]:popover-open");
  await page.keyboard.press("Escape");
}

const states = [
  { name: "busy", first: "dark", prepare: busy, open: dialogs, tabs: ["Events", "Details", "Messages"] },
  { name: "regions", first: "light", prepare: divided, open: menus, tabs: ["Regions", "Details", "Commands"] },
  { name: "faults", first: "dark", prepare: broken, open: tools, tabs: ["Events", "Faults", "Clients"] },
] as const;

/** Finishes all animations, so that the page is checked at rest. */
async function settle(page: Page): Promise<void> {
  await page.evaluate(async () => {
    // A recent command may still cause changes, so the page must be at rest for some time.
    const quietFrames = 7;
    for (let quiet = 0, frames = 0; quiet < quietFrames && frames < 100; frames++) {
      const running = document.getAnimations().filter((animation) => animation.playState === "running");
      for (const animation of running) animation.finish();
      quiet = running.length === 0 ? quiet + 1 : 0;
      await new Promise((resolve) => requestAnimationFrame(resolve));
    }
  });
}

/** Text, including SVG text, that is smaller than 12 px or has a contrast below 4.5:1 as rendered. */
function textFaults(page: Page): Promise<string[]> {
  return page.evaluate(() => {
    type Colour = [number, number, number, number];
    const canvas = document.createElement("canvas").getContext("2d", { willReadFrequently: true })!;
    const known = new Map<string, Colour>();
    const read = (css: string): Colour => {
      let colour = known.get(css);
      if (!colour) known.set(css, (colour = paint(css)));
      return [...colour];
    };
    const paint = (css: string): Colour => {
      canvas.clearRect(0, 0, 1, 1);
      canvas.fillStyle = "#000";
      canvas.fillStyle = css;
      canvas.fillRect(0, 0, 1, 1);
      const [r, g, b, a] = canvas.getImageData(0, 0, 1, 1).data;
      return [r, g, b, a / 255];
    };
    const over = (top: Colour, below: Colour): Colour => {
      const mix = (i: 0 | 1 | 2) => top[i] * top[3] + below[i] * (1 - top[3]);
      return [mix(0), mix(1), mix(2), 1];
    };
    const luminance = ([r, g, b]: Colour) => {
      const [x, y, z] = [r, g, b].map((v) => (v / 255 <= 0.03928 ? v / 255 / 12.92 : ((v / 255 + 0.055) / 1.055) ** 2.4));
      return 0.2126 * x + 0.7152 * y + 0.0722 * z;
    };
    const contrast = (a: Colour, b: Colour) => {
      const [light, dark] = [luminance(a), luminance(b)].sort((x, y) => y - x);
      return (light + 0.05) / (dark + 0.05);
    };
    const behind = (element: Element): Colour => {
      const layers: Colour[] = [];
      for (let at: Element | null = element; at; at = at.parentElement) {
        const colour = read(getComputedStyle(at).backgroundColor);
        if (colour[3] > 0) layers.push(colour);
        if (colour[3] === 1) break;
      }
      return layers.reduceRight<Colour>((below, top) => over(top, below), [255, 255, 255, 1]);
    };
    /** For SVG text: the colour of the filled shape behind its centre. */
    const shapeBehind = (text: SVGElement): Colour => {
      const { paintOrder, stroke } = getComputedStyle(text);
      // The letters have an outline, which covers whatever is behind them.
      if (paintOrder.startsWith("stroke") && stroke !== "none") return read(stroke);
      const svg = text.ownerSVGElement!;
      const box = text.getBoundingClientRect();
      const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
      let colour = behind(svg);
      for (const shape of svg.querySelectorAll<SVGGeometryElement>("rect, circle, path, polygon")) {
        if (!(shape.compareDocumentPosition(text) & Node.DOCUMENT_POSITION_FOLLOWING) || shape.closest("defs")) continue;
        const style = getComputedStyle(shape);
        if (style.fill === "none" || style.fill.startsWith("url") || style.visibility === "hidden") continue;
        const matrix = shape.getScreenCTM();
        if (!matrix || !shape.isPointInFill(new DOMPoint(x, y).matrixTransform(matrix.inverse()))) continue;
        const fill = read(style.fill);
        fill[3] *= Number(style.fillOpacity) * Number(style.opacity);
        colour = over(fill, colour);
      }
      return colour;
    };
    const faults: string[] = [];
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const words = walker.currentNode.textContent?.trim();
      const element = walker.currentNode.parentElement;
      if (!words || !element || element.closest("script, style, title, .visually-hidden, [aria-live], :disabled")) continue;
      if (!element.checkVisibility({ visibilityProperty: true, opacityProperty: true })) continue;
      const style = getComputedStyle(element);
      let size = Number.parseFloat(style.fontSize);
      let back: Colour;
      let front: Colour;
      if (element instanceof SVGElement) {
        const matrix = element instanceof SVGGraphicsElement ? element.getScreenCTM() : null;
        if (matrix) size *= Math.hypot(matrix.a, matrix.b);
        back = shapeBehind(element);
        front = read(style.fill);
      } else {
        back = behind(element);
        front = read(style.color);
      }
      if (size < 11.95) faults.push(`${size.toFixed(1)} px: ${words.slice(0, 40)}`);
      const ratio = contrast(over(front, back), back);
      if (ratio < 4.5) faults.push(`${ratio.toFixed(2)}:1: ${words.slice(0, 40)} (${style.color} / ${style.fill} on ${back})`);
    }
    return [...new Set(faults)];
  });
}

/** Elements that overlap. */
function overlaps(page: Page): Promise<string[]> {
  return page.evaluate(() => {
    /** What is only there for screen readers, or until it has the focus. */
    const isClippedAway = (e: Element | null): boolean =>
      e !== null && (getComputedStyle(e).clipPath === "inset(50%)" || isClippedAway(e.parentElement));
    const boxes = [...document.querySelectorAll<HTMLElement>("button, input, select, h1, h2, .mono, dt, dd, td, th")]
      .filter((e) => e.checkVisibility({ visibilityProperty: true, opacityProperty: true }) && !e.closest("dialog, .visually-hidden, [popover]"))
      .filter((e) => !isClippedAway(e))
      .map((e) => ({ e, box: e.getBoundingClientRect(), clip: e.closest(".list, .faults, ol, [role=tabpanel]") }))
      .filter(({ box }) => box.width > 0 && box.height > 0);
    const found: string[] = [];
    for (let i = 0; i < boxes.length; i++) {
      for (let j = i + 1; j < boxes.length; j++) {
        const [a, b] = [boxes[i], boxes[j]];
        const wide = Math.min(a.box.right, b.box.right) - Math.max(a.box.left, b.box.left);
        const high = Math.min(a.box.bottom, b.box.bottom) - Math.max(a.box.top, b.box.top);
        if (wide <= 1 || high <= 1) continue;
        if (a.clip !== b.clip || a.e.contains(b.e) || b.e.contains(a.e)) continue;
        if (a.e.closest(".playback-controls") !== b.e.closest(".playback-controls")) continue;
        if (a.e.closest(".line") && a.e.closest(".line") === b.e.closest(".line")) continue;
        found.push(`${a.e.outerHTML.slice(0, 80)} over ${b.e.outerHTML.slice(0, 80)}`);
      }
    }
    return found;
  });
}

/** A theme changes only colours, and the middle size has none that these two lack. */
const sizesForColours = [sizes[0], sizes[2]];

/** Checks the page in each size. */
async function everySize(page: Page, check: (size: string) => Promise<void>, chosen: readonly ViewportSize[] = sizes): Promise<void> {
  for (const { width, height } of chosen) {
    await test.step(`at ${width}×${height}`, async () => {
      await page.setViewportSize({ width, height });
      await check(`${width}x${height}`);
    });
  }
  await page.setViewportSize(sizes[0]);
}

/** Saves a screenshot if RAFTPLAY_PICTURE is set. */
async function picture(page: Page, name: string): Promise<void> {
  if (!process.env.RAFTPLAY_PICTURE) return;
  mkdirSync("test-results/look", { recursive: true });
  await page.screenshot({ path: `test-results/look/${name}.png`, fullPage: (page.viewportSize()?.width ?? 0) < 800 });
}

/** Checks the page at rest. */
async function expectReadable(page: Page, name: string): Promise<void> {
  await settle(page);
  expect.soft(await textFaults(page), name).toEqual([]);
  expect.soft(await overlaps(page), name).toEqual([]);
  const overflow = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
  expect.soft(overflow, `horizontal scroll in ${name}`).toBeLessThanOrEqual(0);
  await picture(page, name);
}

for (const state of states) {
  test.describe(`${state.name}, from the ${state.first} theme to the other`, () => {
    test.use({ colorScheme: state.first });

    test("nothing overlaps, is cut off, too small or too faint to read, and axe finds nothing", async ({ playground, page }) => {
      await playground.open();
      await state.prepare(playground);
      for (const theme of state.first === "dark" ? ["dark", "light"] : ["light", "dark"]) {
        await test.step(`in the ${theme} theme`, async () => {
          // The page starts with the preferred colour scheme; the user can then choose the other theme.
          if (theme !== state.first) await playground.fromPageMenu(theme === "dark" ? "Dark theme" : "Light theme");
          await expect(page.locator("html")).toHaveAttribute("data-theme", theme);
          await settle(page);
          const colours = theme !== state.first;
          expect(await violations(page, { colours })).toEqual([]);
          await state.open(playground, page, async (part) => expect(await violations(page, { part, colours })).toEqual([]));
          for (const tab of state.tabs) {
            await test.step(tab, async () => {
              // The list of commands has no tab of its own.
              await (tab === "Commands" ? playground.order("help") : playground.tab(tab));
              await playground.panel.getByText(/\S/).first().waitFor({ state: "attached" });
              await everySize(page, (size) => expectReadable(page, `${theme}-${size}-${state.name}-${tab}`), colours ? sizesForColours : sizes);
              await settle(page);
              expect(await violations(page, { part: "aside", colours })).toEqual([]);
            });
          }
          // A phone shows one part at a time.
          await page.setViewportSize(sizes[2]);
          await playground.openLogs();
          await expectReadable(page, `${theme}-phone-${state.name}-logs`);
          await playground.button("Close").click();
          await expectReadable(page, `${theme}-phone-${state.name}-stage`);
          await page.setViewportSize(sizes[0]);
        });
      }
    });
  });
}

test.describe("lessons", () => {
  // They share their colours, so one theme for each is enough.
  const places = { dark: ["#learn", "#learn/10-who-has-what/8"], light: ["#learn/03-network-splits/2", "#learn/22-two-majorities/2"] };

  for (const theme of ["dark", "light"] as const) {
    test.describe(`in the ${theme} theme`, () => {
      test.use({ colorScheme: theme });

      test("nothing overlaps, is cut off, too small or too faint to read, and axe finds nothing", async ({ playground, page }) => {
        const check = (name: string) => expectReadable(page, `${theme}-${name}`);
        for (const place of places[theme]) {
          await test.step(place, async () => {
            await page.goto(`./${place}`);
            await page.reload();
            await expect(place === "#learn" ? page.getByRole("list", { name: "Lessons" }) : page.getByRole("list", { name: /^Step \d+ of/ })).toBeVisible();
            // The text is there before the cluster, which then plays the earlier steps.
            if (place !== "#learn") await expect(page.getByRole("button", { name: "Back", exact: true })).toBeEnabled();
            await skipAhead(page.getByRole("button", { name: "Skip ahead" }));
            expect(await violations(page)).toEqual([]);
            const name = place.replace(/\W+/g, "-");
            await everySize(page, (size) => check(`${size}${name}`));
            // On a projector.
            await page.setViewportSize({ width: 1920, height: 1080 });
            for (const size of ["normal", "larger"]) await playground.fromPageMenu(`Text size: ${size}`);
            await check(`projector${name}`);
            await playground.fromPageMenu("Text size: largest");
            await page.setViewportSize(sizes[0]);
          });
        }
      });
    });
  }
});

test("the docs' screenshot", { tag: "@picture" }, async ({ playground, page }) => {
  await playground.open();
  const first = await playground.elect();
  for (const line of ["put lang Go", "put city Oslo"]) await playground.run(line, "ok");
  await playground.order(`crash ${first}`);
  await playground.until("all stores follow one leader");
  const second = await playground.leaderName();
  for (const line of ["put team red", "get city", "put city Bergen if city = Oslo"]) await playground.run(line, /ok|Oslo/);
  await playground.selectStore(second);
  await playground.setSpeed(6);
  await playground.order("put city Kyoto");
  for (let i = 0; i < 3; i++) await playground.button("Next message").click();
  await expect(page.getByText(`Store ${second.slice(1)} — leader`).first()).toBeVisible();
  await page.mouse.move(700, 20);
  await settle(page);
  await page.screenshot({ path: "../docs/screenshot.png" });
});

test("the docs' picture of a lesson", { tag: "@picture" }, async ({ page }) => {
  await page.goto("./#learn/03-network-splits/2");
  await expect(page.getByRole("img", { name: /^Network partition/ })).toBeVisible();
  await expect(page.getByRole("heading", { name: "What will S1 do with the write?" })).toBeVisible();
  await settle(page);
  await page.screenshot({ path: "../docs/lesson.png" });
});
