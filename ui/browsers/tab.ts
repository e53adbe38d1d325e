/** The page as users see it, in a browser that WebDriver controls. Elements are found by role and name, with Testing Library. */
import { expect } from "@playwright/test";
import { menuOf } from "../tools/testing/menuOf";
import type { WebDriver } from "./webDriver";

const enterKey = "\uE007";
const panelOpener = "Events, details, rules, code and more";

/** A string is the whole name. */
type Name = string | RegExp;

/** Repeats get until it returns something. */
async function waitFor<T>(condition: string, get: () => Promise<T | null | undefined>): Promise<T> {
  let result: T | null | undefined;
  await expect.poll(async () => (result = await get()), { message: condition, intervals: [100, 250] }).toBeTruthy();
  return result!;
}

export class Tab {
  constructor(private readonly driver: WebDriver) {}

  /** Sets the size of the window, with its frame. */
  async resize(width: number, height: number): Promise<void> {
    await this.driver("SetWindowRect", { width, height });
  }

  async open(url: string): Promise<void> {
    await this.driver("Navigate", { url });
  }

  async reload(): Promise<void> {
    await this.driver("Refresh", {});
  }

  /** Calls a function in the page, so it cannot use variables around it. */
  async evaluate<Args extends unknown[], Result>(script: (...args: Args) => Result, ...args: Args): Promise<Awaited<Result>> {
    return (await this.driver("ExecuteScript", { script: `return (${script})(...arguments);`, args })) as Awaited<Result>;
  }

  /** Returns references to the enabled elements that match now. They become elements when they are passed to evaluate. */
  all(role: string, name: Name): Promise<HTMLElement[]> {
    const query = (role: string, text: string, isPattern: boolean): HTMLElement[] =>
      // In Firefox, this script has a RegExp of its own, which the page would not recognize.
      window.TestingLibraryDom.queryAllByRole(document.body, role, {
        name: isPattern ? new window.RegExp(text) : text,
        hidden: true,
      }).filter((element) => element.checkVisibility({ visibilityProperty: true }) && !element.matches(":disabled"));
    return typeof name === "string" ? this.evaluate(query, role, name, false) : this.evaluate(query, role, name.source, true);
  }

  /** Waits for an element, and returns the first that matches. */
  async find(role: string, name: Name): Promise<HTMLElement> {
    return waitFor(`there is a ${role} ${name}`, async () => (await this.all(role, name))[0]);
  }

  /** Returns the visible text of an element, or the value of a field. */
  async text(role: string, name: Name): Promise<string> {
    return this.evaluate(
      (element) => (element instanceof HTMLInputElement ? element.value : element.innerText),
      await this.find(role, name),
    );
  }

  /** Waits until the page shows a text, and returns it. */
  async shows(pattern: RegExp): Promise<string> {
    return waitFor(`the page shows ${pattern}`, async () => pattern.exec(await this.evaluate(() => document.body.innerText))?.[0]);
  }

  /** Waits until an element stands still, is not covered and refuses nothing, and clicks its centre with the mouse. Opens the menu or the panel that has it. */
  async click(role: string, name: Name): Promise<void> {
    const menu = role === "button" ? menuOf(name) : undefined;
    if (menu) await this.click("button", menu);
    if (menu === "Cluster") return this.click("menuitem", name);
    if (role === "tab" && (await this.all("tablist", "Panel")).length === 0) {
      const [opener] = await this.all("button", panelOpener);
      await this.click("button", opener ? panelOpener : "Menu");
      if (!opener) return this.click("button", name);
    }

    const centre = async (element: HTMLElement): Promise<{ x: number; y: number } | null> => {
      if (element.ariaDisabled === "true") return null;
      const target = element.closest("label") ?? element;
      target.scrollIntoView({ block: "nearest", behavior: "instant" });
      const before = JSON.stringify(target.getBoundingClientRect());
      await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
      const box = target.getBoundingClientRect();
      const [x, y] = [Math.round(box.x + box.width / 2), Math.round(box.y + box.height / 2)];
      return JSON.stringify(box) === before && target.contains(document.elementFromPoint(x, y)) ? { x, y } : null;
    };
    const point = await waitFor(`${role} ${name} can be clicked`, async () => this.evaluate(centre, await this.find(role, name)));
    const actions = [
      { type: "pointerMove", ...point, duration: 0 },
      { type: "pointerDown", button: 0 },
      { type: "pointerUp", button: 0 },
    ];
    await this.driver("PerformActions", { actions: [{ type: "pointer", id: "mouse", actions }] });
  }

  /** Types into the element that has the focus, and presses Enter. */
  async enter(text: string): Promise<void> {
    const actions = [...text, enterKey].flatMap((value) => ["keyDown", "keyUp"].map((type) => ({ type, value })));
    await this.driver("PerformActions", { actions: [{ type: "key", id: "keyboard", actions }] });
  }

  async send(command: string): Promise<void> {
    await this.click("textbox", "Command");
    await this.enter(command);
    await expect.poll(() => this.text("textbox", "Command"), "the command is accepted").toBe("");
  }

  /** Drops a file on the page. */
  async drop(name: string, text: string): Promise<void> {
    const drop = (name: string, text: string): void => {
      const dataTransfer = new window.DataTransfer();
      dataTransfer.items.add(new window.File([text], name));
      document.body.dispatchEvent(new window.DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    };
    await this.evaluate(drop, name, text);
  }

  /** Clicks a button, and returns what it offers as a download. The file is not saved, because WebKit would ask where in a native dialog. */
  async download(button: Name): Promise<{ name: string; content: Buffer }> {
    await this.evaluate(() => {
      const blobs = new Map<string, Blob>();
      const createObjectURL = URL.createObjectURL;
      URL.createObjectURL = (blob: Blob): string => {
        const url = createObjectURL(blob);
        blobs.set(url, blob);
        return url;
      };
      delete document.body.dataset.download;
      HTMLAnchorElement.prototype.click = function (): void {
        const reader = new FileReader();
        reader.onload = () => (document.body.dataset.download = `${this.download},${String(reader.result).split(",").at(-1)}`);
        reader.readAsDataURL(blobs.get(this.href)!);
      };
    });
    await this.click("button", button);
    const offered = await waitFor(`${button} offers a file`, () => this.evaluate(() => document.body.dataset.download));
    const [name, base64] = offered.split(",");
    return { name, content: Buffer.from(base64, "base64") };
  }
}
