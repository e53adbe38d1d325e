/** The tour with which docs/playground.md begins. */
import type { Locator, Page } from "@playwright/test";
import { whileTimePasses } from "./clock";
import { expect, test, type Playground } from "./playground";

test.use({ viewport: { width: 1280, height: 720 }, panels: {} });

/** How the user works the page. */
interface Hands {
  press(control: Locator): Promise<void>;
  choose(radio: Locator): Promise<void>;
  /** Keeps a button pressed until something has happened. */
  hold(button: Locator, until: () => Promise<void>): Promise<void>;
}

function pointer(page: Page): Hands {
  return {
    press: (control) => control.click(),
    choose: (radio) => radio.click(),
    async hold(button, until) {
      await button.hover();
      await page.mouse.down();
      await until();
      await page.mouse.up();
    },
  };
}

function keyboard(page: Page): Hands {
  const tabStopsMax = 200;

  /** Goes to a control with Tab, in the direction in which it lies, and with an arrow key within a group that is one stop. */
  async function reach(control: Locator): Promise<void> {
    await expect(control).toBeEnabled();
    for (let stops = 0; stops < tabStopsMax; stops++) {
      const key = await control.evaluate((element) => {
        const focused = document.activeElement!;
        if (focused === element) return "";
        if (element.closest("[role=tablist]")?.contains(focused)) return "ArrowRight";
        if (element.closest("fieldset, [role=menu], [aria-label='Messages in flight']")?.contains(focused)) return "ArrowDown";
        return focused.compareDocumentPosition(element) & Node.DOCUMENT_POSITION_PRECEDING ? "Shift+Tab" : "Tab";
      });
      if (!key) return;
      await page.keyboard.press(key);
    }
    throw new Error(`The keyboard does not reach ${control.toString()}`);
  }

  return {
    async press(control) {
      await reach(control);
      await page.keyboard.press("Enter");
    },
    choose: reach,
    async hold(button, until) {
      await reach(button);
      let isDone = false;
      const done = until().finally(() => (isDone = true));
      const position = page.getByText(/^event [\d,]+ of /);
      while (!isDone) {
        const before = await position.innerText();
        await page.keyboard.down("Enter");
        await expect(position).not.toHaveText(before);
      }
      await page.keyboard.up("Enter");
      await done;
    },
  };
}

async function tour(playground: Playground, hands: Hands, picture: (name: string) => Promise<void> = async () => {}): Promise<void> {
  const { page, stage } = playground;
  const press = (name: string): Promise<void> => hands.press(playground.button(name));
  const act = (name: string): Promise<void> => hands.press(page.getByRole("menuitem", { name, exact: true }));
  const outcome = page.getByRole("region", { name: "Client" });
  const answer = (shows: string): Promise<void> =>
    whileTimePasses(page, async () => {
      await press("Play until it is answered");
      await playground.client(shows).waitFor();
      await playground.button("Play").waitFor();
    });
  await page.goto("./");

  await test.step("start a run with three stores", async () => {
    await press("New run");
    await hands.choose(page.getByRole("radio", { name: "3" }));
    await press("Start paused");
    await expect(playground.stores.getByRole("listitem")).toHaveCount(3);
  });

  await test.step("tick until a store leads", async () => {
    for (let ticks = 1; ticks <= 7; ticks++) {
      await press("Tick");
      await expect(stage.getByText(new RegExp(`^(timer: )?${ticks} of \\d+ ticks$`))).toHaveCount(3);
    }
    await expect(playground.sentence).toContainText("S1’s election timer has 12 ticks left.");
    await picture("tick");
    await hands.hold(playground.button("Tick"), () => playground.store(/^S1, leader/).waitFor());
    await press("Tick");
    await playground.logs.getByText(/^Entry 1 on S2.*; committed/).waitFor();
  });

  await test.step("write a value, and lose a message that carries it", async () => {
    await press("Write");
    await expect(page.getByRole("dialog")).toContainText("put city Kyoto");
    await picture("write");
    await press("Send");
    await playground.client("You, put city Kyoto, no answer yet").waitFor();
    await hands.press(stage.getByRole("button", { name: /^MsgApp S1 to S2, term 1, entries 2–2/ }));
    await act("Drop");
    await expect(outcome).toContainText(/append .* is dropped/);
    await press("Step");
    await expect(playground.sentence).toContainText("S3");
    await answer("You, put city Kyoto, ok");
  });

  await test.step("see the messages of the write", async () => {
    await press("Events, details, rules, code and more");
    await hands.choose(page.getByRole("tab", { name: "Messages" }));
    await expect(page.getByRole("tabpanel")).toContainText("put city Kyoto");
    await picture("messages");
  });

  await test.step("crash the leader, and read the value from the next one", async () => {
    await hands.press(stage.getByRole("button", { name: /^S1 on the stage/ }));
    await act("Crash");
    await expect(outcome).toContainText("S1 crashes");
    await press("Read");
    await press("Send");
    await answer("You, get city, Kyoto");
    await press("Cluster");
    await act("Keys");
    await expect(page.getByRole("table", { name: "Keys" }).getByRole("row", { name: /^city Kyoto/ })).toBeVisible();
  });

  await test.step("restart the old leader", async () => {
    await press("Close");
    await expect(page.getByRole("tab", { name: "Faults" })).toHaveAccessibleDescription("1 active fault");
    await press("S1 is down Restart");
    await expect(playground.store(/^S1, follower/)).toBeAttached();
  });
}

test("the tour can be done with the pointer alone", ({ playground, page }) => tour(playground, pointer(page)));

test("the tour can be done with the keyboard alone", ({ playground, page }) => tour(playground, keyboard(page)));

test("the docs' pictures of the tour", { tag: "@picture" }, ({ playground, page }) =>
  tour(
    playground,
    pointer(page),
    async (name) => void (await page.screenshot({ path: `../docs/tour-${name}.png`, animations: "disabled" })),
  ),
);
