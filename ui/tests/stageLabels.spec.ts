/** The paused stage at random instants. RAFTPLAY_SEED chooses other instants, and RAFTPLAY_ACTIONS more of them. */
import { overlaps } from "../src/view/pictures/stage/layout/geometry";
import { Dice } from "../tools/testing/dice";
import { hiddenLanguageMenu } from "./languageMenu";
import { expect, test } from "./playground";
import { stageProblems } from "./stageProblems";

const seed = Number(process.env.RAFTPLAY_SEED ?? 1);
const actions = Number(process.env.RAFTPLAY_ACTIONS ?? 4);
const laptops = [
  { width: 1366, height: 650 },
  { width: 1440, height: 790 },
];
const phone = { width: 390, height: 664 };
const values = ["1", "Lima", "WWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWW", "一个很长很长很长很长很长的值"];

function randomPartition(dice: Dice, names: readonly string[]): string {
  const left = [...names];
  const takeOne = (): string[] => left.splice(dice.below(left.length), 1);
  const sides = Array.from({ length: dice.pick([2, 2, 3]) }, takeOne);
  for (const name of left) dice.pick(sides).push(name);
  return `partition ${sides.map((side) => side.join(" ")).join(" | ")}`;
}

function randomCommand(dice: Dice, names: readonly string[]): string {
  const put = `put ${dice.pick(["city", "a-key-with-a-rather-long-name"])} ${dice.pick(values)}`;
  const store = dice.pick(names);
  return dice.pick([
    put,
    put,
    `@${store} get city`,
    "get city",
    `transfer ${store}`,
    "heal",
    randomPartition(dice, names),
    randomPartition(dice, names),
  ]);
}

for (const stores of [3, 5, 9]) {
  test(`with ${stores} stores, no text on the stage covers another or leaves it (RAFTPLAY_SEED=${seed})`, async ({ playground, page }) => {
    const dice = new Dice(1000 * seed + stores);
    const names = Array.from({ length: stores }, (_, at) => `S${at + 1}`);
    await playground.open();
    await playground.openNewRun();
    await page.getByRole("radio", { name: String(stores), exact: true }).check({ force: true });
    await playground.button("Start paused").click();
    await expect(playground.stores.getByRole("listitem")).toHaveCount(stores);
    await playground.elect();
    await playground.run("put city Kyoto", "ok");

    const found: string[] = [];
    let arrows = 0;
    for (let action = 0; action < actions; action++) {
      await playground.order(randomCommand(dice, names));
      const millis = dice.pick([1, 20, 40, 60, 1500]) + dice.below(20);
      // Each condition differs from the one before, whose pause the page still names.
      await playground.until(`${millis}.${action % 10} ms pass`);
      await (await hiddenLanguageMenu(page)).selectOption(action % 2 === 0 ? "en" : "zh-CN", { force: true });
      await expect(page.locator("html")).toHaveAttribute("lang", action % 2 === 0 ? "en" : "zh-CN");
      for (const size of [phone, dice.pick(laptops)]) {
        await page.setViewportSize(size);
        const problems = await page.evaluate(stageProblems, size !== phone && stores <= 5);
        found.push(...problems.map((problem) => `action ${action} at ${size.width} px: ${problem}`));
        if (problems.length > 0) await page.screenshot({ path: test.info().outputPath(`${action}-${size.width}.png`) });
      }
      arrows += await page.locator("[data-arrow]").count();
      await (await hiddenLanguageMenu(page)).selectOption("en", { force: true });
    }
    expect(found).toEqual([]);
    expect(arrows).toBeGreaterThan(actions / 2);
  });
}

test("the last step stays, and the sentence, the stage and the log table point at each other", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("put city Lima");
  const appends = playground.stage.getByRole("button", { name: /append #2 Lima$/ });
  const highlightedCells = page.locator("td.hovered[data-entry-index='2']");
  const entryInSentence = playground.sentence.getByText("entry 2", { exact: true });
  await expect(appends).toHaveCount(4);
  await appends.first().hover();
  await expect(highlightedCells).toHaveCount(1);
  await expect(entryInSentence).toHaveClass(/highlighted/);
  await entryInSentence.hover();
  await expect(page.locator(".message.highlighted")).toHaveCount(4);

  await playground.button("Step").click();
  await playground.button("Step").click();
  await expect(playground.stage.getByRole("img", { name: "Last step: S2 to S1: has #2; S1: counts S2 for #2" })).toBeVisible();
  await expect(page.locator("[data-store-id='1']")).toHaveAccessibleName(/#2 Lima 2 of 5 confirmed, needs 3/);
  await expect(page.locator("td.changed")).toHaveAttribute("data-entry-store", "2");
  await playground.sentence.getByText("S2", { exact: true }).hover();
  await expect(page.locator("[data-store-id='2']")).toHaveClass(/highlighted/);
});

test("a highlighted word leaves the full stop after it as it is", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("put city Lima");
  await playground.button("Step").click({ clickCount: 2 });
  await expect(playground.sentence).toContainText("S2 confirms entry 2.");
  const word = playground.sentence.getByText("entry 2", { exact: true });
  const { next, clip } = await word.evaluate((element) => {
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    texts.currentNode = element.lastChild!;
    do texts.nextNode();
    while (texts.currentNode.textContent === "");
    const range = new Range();
    range.setStart(texts.currentNode, 0);
    range.setEnd(texts.currentNode, 1);
    const { left, right, y, height } = range.getBoundingClientRect();
    // Only whole pixels, which the word does not share.
    return { next: range.toString(), clip: { x: Math.ceil(left), y, width: Math.floor(right) - Math.ceil(left), height } };
  });
  expect(next).toBe(".");
  const before = await page.screenshot({ clip, animations: "disabled" });
  await word.hover();
  await expect(word).toHaveClass(/highlighted/);
  expect(await page.screenshot({ clip, animations: "disabled" })).toEqual(before);
});

test("a message's tooltip never covers its label", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("crash S1");
  await playground.button("Step").click({ clickCount: 4 });
  await playground.sentence.getByText("not voted").waitFor();
  const votes = playground.stage.getByRole("button", { name: /yes, my vote$/ });
  for (const size of [...laptops, phone]) {
    await page.setViewportSize(size);
    expect(await page.evaluate(stageProblems, false)).toEqual([]);
    await expect(votes).toHaveCount(3);
    for (const vote of await votes.all()) {
      await vote.hover();
      const tooltip = page.getByRole("tooltip").filter({ hasText: (await vote.getAttribute("aria-label"))!.match(/S\d/)![0] + " →" });
      await expect(tooltip).toBeVisible();
      expect(overlaps((await tooltip.boundingBox())!, (await vote.boundingBox())!)).toBe(false);
    }
  }
});
