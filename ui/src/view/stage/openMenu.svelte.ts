/** The open menu of a store, a link or a message: its position, and what happens when it closes. */
import { tick } from "svelte";
import type { MenuAction } from "../../model/actions/membershipActions";
import type { Selection } from "../../model/selection";
import type { Point } from "./layout/geometry";
import { findElement } from "./layout/stageElements";

interface OpenMenu {
  readonly of: Selection;
  readonly title: string;
  readonly anchor: DOMRect;
  readonly opener: HTMLElement | SVGElement | null;
}

interface StageMenuContext {
  element: () => Element | undefined;
  actions: (of: Selection) => readonly MenuAction[];
  /** The midpoint of a link in the window. */
  linkMidpoint: (a: number, b: number) => Point | null;
  onselect: (of: Selection) => void;
  onchoose: (action: MenuAction) => void;
  onclosed: () => void;
}

export class StageMenu {
  open = $state.raw<OpenMenu | null>(null);
  readonly #context: StageMenuContext;

  constructor(context: StageMenuContext) {
    this.#context = context;
  }

  get actions(): readonly MenuAction[] {
    return this.open ? this.#context.actions(this.open.of) : [];
  }

  /** Opens the menu at a point in the window. Opened by a key, the menu appears at the item. */
  show = (of: Selection, title: string, x: number, y: number): void => {
    const opener = findElement(this.#context.element(), of);
    const box = opener?.getBoundingClientRect();
    const middle = of.kind === "link" ? this.#context.linkMidpoint(of.a, of.b) : null;
    const within = box && x >= box.left - 4 && x <= box.right + 4 && y >= box.top - 4 && y <= box.bottom + 4;
    const here = !box || within || (x >= 0 && middle !== null);
    const at = here ? { x, y } : (middle ?? { x: box.left + box.width / 2, y: box.top + box.height / 2 });
    this.#context.onselect(of);
    this.open = { of, title, anchor: new DOMRect(at.x, at.y), opener };
  };

  async close(chosen: MenuAction | null): Promise<void> {
    const opener = this.open?.opener;
    this.open = null;
    await tick();
    if (opener?.isConnected) opener.focus({ preventScroll: true });
    this.#context.onclosed();
    if (chosen) this.#context.onchoose(chosen);
  }
}
