/** Step and Back with real motion, and with each kind of source. Stepper.test.ts has the rest. */
import { whileTimePasses } from "./clock";
import { test as withServer } from "./devices";
import { drop, etcdLogs, expect, Playground, test } from "./playground";

/** Returns the sentence that a button leads to. */
async function press(playground: Playground, name: "Step" | "Back"): Promise<string> {
  const before = await playground.sentence.innerText();
  await playground.button(name).click();
  await expect(playground.sentence).not.toHaveText(before, { useInnerText: true });
  return playground.sentence.innerText();
}

test.describe("with motion", () => {
  test.use({ contextOptions: { reducedMotion: "no-preference" } });

  test("quick clicks on Step all count, and the keys of a remote work too", async ({ playground, page }) => {
    await playground.open();
    await playground.button("Step").click({ clickCount: 4 });
    await page.keyboard.press("PageDown");
    await whileTimePasses(page, () => playground.sentence.getByText("so it leads term 1").waitFor());
    await page.keyboard.press("PageUp");
    await expect(playground.sentence).toContainText("they have not voted in term 1 yet");
  });
});

test("Step goes through a scene, whose actions are still ahead", async ({ playground, page }) => {
  await playground.open();
  await playground.fromPageMenu("Scenes");
  await page.getByRole("button", { name: /^Figure 8/ }).click();
  await page.getByText("Press Play or Step.").waitFor();
  expect(await press(playground, "Step")).toContain("The leader S1 crashes.");
  await playground.button("Step").click({ clickCount: 20 });
  await expect(playground.sentence).toContainText("S5 leads term 4. Nothing changes");
  await expect(playground.events).toContainText("their entry 3 is from term 1, and the leader's from term 2");
});

test("Step and Back go through a recording", async ({ playground, page }) => {
  await playground.open();
  await drop(page, etcdLogs("leader-killed", ["m1", "m2", "m3"]));
  await page.waitForURL(/#recording/);
  await playground.button("Step").click({ clickCount: 30 });
  await expect(playground.sentence).toContainText("Nothing more of note happens in this recording.");
  expect(await press(playground, "Back")).not.toContain("Nothing more");
});

withServer.describe("with a server", () => {
  withServer.use({ stores: 3 });

  withServer("Step waits for a live cluster, and goes through a put", async ({ device }) => {
    const playground = new Playground(await device());
    await playground.page.goto("./#live");
    await playground.leader().waitFor();
    const isAt = async (words: string): Promise<boolean> => (await playground.sentence.innerText()).includes(words);
    const waiting = "will stop when something happens";
    const stepTo = async (words: string): Promise<void> => {
      while (!(await isAt(words))) {
        await press(playground, "Step");
        await playground.button("Play").or(playground.sentence.getByText(waiting)).first().waitFor();
      }
    };
    await stepTo(waiting);
    await playground.order("put city Lima");
    await playground.button("Play").waitFor();
    await stepTo("“put city Lima”: ok");
    await expect(playground.events).toContainText("(Lima)");
  });
});
