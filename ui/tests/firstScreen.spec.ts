/** What the playground opens with, and how the rest is found. */
import type { Page } from "@playwright/test";
import { whileTimePasses } from "./clock";
import { test as withServer } from "./devices";
import { playIntroduction } from "./introduction";
import { expect, Playground, test, violations } from "./playground";

test.use({ panels: {} });

/** The names of the controls that a user sees, without the stores, links, messages and entries. */
function controlsInView(page: Page): Promise<string[]> {
  return page.locator("button, input, select, a[href], [role=slider], [role=separator]").evaluateAll((all) =>
    all.flatMap((control) => {
      const { x, y, width, height } = control.getBoundingClientRect();
      const isSeen = control.contains(document.elementFromPoint(x + width / 2, y + height / 2));
      return isSeen && !control.closest("table, [aria-label=Cluster][role=group]") ? (control.ariaLabel ?? control.textContent).trim() : [];
    }),
  );
}

async function search(playground: Playground, words: string): Promise<void> {
  await playground.fromPageMenu("Search");
  await playground.page.getByRole("combobox", { name: /^Search for/ }).fill(words);
}

for (const [width, height, controlsMax] of [
  [1440, 790, 24],
  [1366, 650, 24],
  [390, 664, 14],
]) {
  test(`a window ${width} wide opens with the stage, the logs and at most ${controlsMax} controls`, async ({ playground, page }) => {
    await page.setViewportSize({ width, height });
    await playground.open();
    await playground.elect();
    await playground.until("2 s pass");
    await playground.button("Play").click();
    await page.getByText("Try this").waitFor();
    const controls = await controlsInView(page);
    expect(controls).toEqual(expect.arrayContaining(["Write", "Read", "Command", "Back", "Pause", "Step", "Tick", "New run", "Share"]));
    expect(controls.length, controls.join(", ")).toBeLessThanOrEqual(controlsMax);
    await expect(playground.logs.getByRole("row", { name: /S5/ })).toBeInViewport({ ratio: 0.9 });
    const stage = (await playground.stage.getByRole("group", { name: "Cluster" }).boundingBox())!;
    expect(stage.height / height).toBeGreaterThan(0.45);
    expect(await violations(page)).toEqual([]);
  });

  test(`after the introduction, a window ${width} wide has the dare and at most ${controlsMax} controls`, async ({ otherBrowser }) => {
    const page = await otherBrowser({ viewport: { width, height } });
    await page.goto("./");
    await playIntroduction(page);
    await page.getByRole("button", { name: "Let me try things" }).click();
    await page.getByRole("button", { name: /^S1 is down Restart/ }).waitFor();
    await page.getByRole("slider").waitFor();
    await expect(page.getByRole("status").filter({ hasText: "Can you make two leaders?" })).toBeInViewport({ ratio: 1 });
    const controls = await controlsInView(page);
    expect(controls.length, controls.join(", ")).toBeLessThanOrEqual(controlsMax);
  });

  test(`in a window ${width} wide, a fault is one click from its store, and shows its remedy`, async ({ playground, page }) => {
    await page.setViewportSize({ width, height });
    await playground.open();
    await playground.elect();
    const store = playground.stage.getByRole("button", { name: /^S2 on the stage/ });
    await store.click();
    await expect(page.getByRole("menuitem")).toHaveText([/^Crash/, /^Cut off/, /^Look inside/, /^Details/, /^More actions/]);
    await page.getByRole("menuitem", { name: "Crash" }).click();
    await page.getByRole("button", { name: /^S2 is down Restart/ }).click();
    await playground.store(/^S2, follower/).waitFor({ state: "attached" });

    for (const name of ["S2", "S3"]) await playground.atStore(name, "Cut off");
    await playground.atStore("S2", "Reconnect");
    await page.getByRole("button", { name: /^S3 is cut off from the others Repair$/ }).click();
    await expect(page.getByRole("button", { name: /Repair$|Heal all$/ })).toHaveCount(0);
    await expect(playground.panel).toBeHidden();

    await playground.atStore("S4", "More actions");
    for (const name of ["Disk", "Slow disk"]) await page.getByRole("menuitem", { name, exact: true }).click();
    await expect(page.getByRole("button", { name: /^S4's disk has its own settings.* Repair/ })).toBeVisible();
  });
}

test("after a click on a store, the keys still work", async ({ playground, page }) => {
  await playground.open();
  await playground.stage.getByRole("button", { name: /^S2 on the stage/ }).click();
  await expect(page.getByRole("menu")).toBeFocused();
  await page.keyboard.press("k");
  await playground.store(/^S2, down/).waitFor({ state: "attached" });
  await expect(page.getByRole("menu")).toBeHidden();
  await playground.stage.getByRole("button", { name: /^S3 on the stage/ }).dblclick();
  await expect(page.getByRole("region", { name: "Inside S3" })).toBeVisible();
});

test("in a comparison, a click on a store acts on that stage", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.fromPageMenu("Try both");
  const stores = page.getByRole("button", { name: /^S2 on the stage/ });
  await expect(stores).toHaveCount(2);
  await stores.last().click();
  await page.getByRole("menuitem", { name: "Crash" }).click();
  await expect(stores.last()).toHaveAccessibleName(/down/);
  await expect(stores.first()).toHaveAccessibleName(/follower/);
});

test("what the user has opened or closed stays so at the next visit", async ({ playground, page }) => {
  await playground.open();
  await playground.tab("Faults");
  await playground.button("More controls").click();
  await page.reload();
  await expect(page.getByRole("tab", { selected: true })).toHaveText("Faults");
  await expect(playground.button("Next message")).toBeVisible();
  await playground.button("Close the panel").click();
  const opener = playground.button("Events, details, rules, code and more");
  await expect(opener).toBeFocused();
  await page.reload();
  await playground.atStore("S1", "Details");
  await playground.button("Close details").click();
  await expect(opener).toBeVisible();
});

test("the search finds actions, panels, scenes and lessons by their description", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await search(playground, "");
  for (const [words, found] of [
    ["make a disk slow", /^Slow disk/],
    ["add a learner", /^add learner S6/],
    ["compare two runs side by side", /^Try both/],
    ["split the network", /^Partition…/],
    ["linearizable history", /^Check linearizability/],
    ["member with no vote", /^add learner/],
    ["turn off prevote", /^Pre-vote/],
    ["crash the leader", /^Crash \(S1\)/],
    ["export a gif", /^Share/],
    ["kill", /^crash S/],
    ["advance one tick", /^Tick/],
    ["play", /^Play\s*Time/],
    ["member that does not vote", /^add learner/],
    ["save", /^Share/],
    ["screenshot", /^Share/],
    ["latest", /^Newest event/],
    ["projector", /^Present/],
    ["split vote", /^Split vote\s*Scene/],
    ["explain logs", /^Explain logs/],
    ["pause s4", /^Pause \(S4\)/],
    ["why must a vote be saved", /Lessons/],
  ] as const) {
    await page.getByRole("combobox", { name: /^Search for/ }).fill(words);
    const firstFew = async () => (await page.getByRole("option").allTextContents()).slice(0, 3);
    await expect.poll(firstFew, words).toContainEqual(expect.stringMatching(found));
  }
  await page.getByRole("combobox", { name: /^Search for/ }).fill("qqqq");
  await expect(page.getByRole("dialog")).toContainText("Nothing here has these words");
});

test("what the search has found is carried out, by keyboard alone", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  const take = async (words: string, first: RegExp) => {
    await page.keyboard.press("/");
    await expect(page.getByRole("combobox", { name: /^Search for/ })).toBeFocused();
    await page.keyboard.type(words);
    await expect(page.getByRole("dialog").getByRole("option", { selected: true })).toHaveText(first);
    await page.keyboard.press("Enter");
  };
  await playground.command.blur();
  await take("crash S4", /^Crash \(S4\)/);
  await playground.store(/^S4, down/).waitFor({ state: "attached" });
  await take("add learner S6", /^add learner S6/);
  await expect(playground.command).toBeFocused();
  await expect(playground.command).toHaveValue("add learner S6");
  await page.keyboard.press("Escape");
  await take("rules", /^Rules\s*Panels/);
  await expect(page.getByRole("tab", { selected: true })).toHaveText("Rules");
  await take("speed", /^Speed/);
  await expect(page.getByRole("slider", { name: "Speed" })).toBeFocused();
  await page.getByRole("slider", { name: "Speed" }).blur();
  await take("linearizable", /^Check linearizability/);
  await playground.button("Close the result").waitFor();
  await take("branches", /^Branches/);
  await playground.button("Try both").waitFor();
  await page.keyboard.press("Escape");
  await take("split vote", /^Split vote\s*Scene/);
  await whileTimePasses(page, () => expect(playground.sentence).toContainText("Two stores ask for votes"));
});

withServer.use({ stores: 3 });

withServer("typing outside a field does not harm a live cluster", async ({ device }) => {
  const playground = new Playground(await device());
  const { page } = playground;
  await page.goto("./#live");
  await playground.leaderName();
  await playground.button("Filter").click();
  await page.keyboard.type("S2 disk");
  await expect(page.getByRole("searchbox")).toHaveValue("S2 disk");

  await page.getByRole("searchbox").blur();
  await page.keyboard.type("2k");
  await page.getByRole("dialog", { name: "Crash S2?" }).waitFor();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("dialog")).toBeHidden();
  await page.keyboard.press("p");
  await expect(playground.button("Cancel")).toBeFocused();
  await page.keyboard.press("Space");
  // Commands are carried out in order, so a fault would be there by now.
  await playground.ask("put city Kyoto", "ok");
  await expect(page.getByRole("tab", { name: "Faults" })).toHaveAccessibleDescription("");

  await playground.command.blur();
  await page.keyboard.type("2k");
  await playground.button("Crash S2").click();
  await playground.store(/^S2, down/).waitFor({ state: "attached" });
});

withServer("on a live cluster, the search refuses Reset, and finds Export", async ({ device }) => {
  const playground = new Playground(await device());
  await playground.page.goto("./#live");
  await playground.leaderName();
  await search(playground, "reset");
  await expect(playground.page.getByRole("option", { name: /^Reset.*Not now/ })).toBeDisabled();
  await playground.page.keyboard.press("Escape");
  await search(playground, "export");
  await playground.page.getByRole("option", { name: /^Export/ }).click();
  await expect(playground.page.getByRole("dialog", { name: "Export" })).toBeVisible();
});
