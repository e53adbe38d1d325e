/** What must hold of the page's layout, whatever the user has done. These run in the page. */

/** Each button has its names in all languages. */
export interface MainButtons {
  /** Wherever a cluster has the whole page. */
  readonly always: readonly (readonly string[])[];
  /** Only a simulation must have these. Other sources keep those in view that they have. */
  readonly simulated: readonly (readonly string[])[];
}

export function layoutProblems({ always, simulated }: MainButtons): string[] {
  const stageMin = { width: 280, height: 180 };
  /** About five lines of text. */
  const panelMin = { width: 280, height: 110 };
  const noticeMin = { width: 240, height: 24 };

  const problems: string[] = [];
  const nameOf = (element: Element): string => (element.ariaLabel ?? element.textContent).trim();
  const shown = (selector: string): HTMLElement[] =>
    [...document.querySelectorAll<HTMLElement>(selector)].filter((element) => element.checkVisibility({ visibilityProperty: true }));

  function checkReachable(element: Element): void {
    const { left, top, right, bottom } = element.getBoundingClientRect();
    const onTop = document.elementFromPoint((left + right) / 2, (top + bottom) / 2);
    if (left < -1 || top < -1 || right > innerWidth + 1 || bottom > innerHeight + 1) {
      problems.push(`${nameOf(element)} is outside the window`);
    } else if (!element.contains(onTop)) {
      problems.push(`${nameOf(element)} is covered by ${onTop?.outerHTML.slice(0, 100)}`);
    }
  }

  function checkSize(selector: string, min: typeof stageMin): void {
    for (const { offsetWidth: width, offsetHeight: height } of shown(selector)) {
      if (width < min.width || height < min.height) problems.push(`${selector}: ${width}×${height}`);
    }
  }

  if (shown("main, .slide").length === 0) return ["the page is empty"];
  const modals = document.querySelectorAll(":modal:not(:fullscreen)").length;
  if (shown("dialog:modal").length < modals) return ["an invisible dialog blocks the page"];
  // The user has asked for these, and they are meant to cover the page.
  if (shown("dialog:modal, .slide, :popover-open").length > 0) return [];

  if (document.documentElement.scrollWidth > innerWidth) problems.push("the page is too wide");
  checkSize(".stage-area", stageMin);
  checkSize("[role=tabpanel]", panelMin);
  checkSize(".notices:not(.folded)", noticeMin);
  for (const next of shown(".step-card footer .primary")) checkReachable(next);
  if (shown(".app > .card").length > 0) return problems;

  checkSize(".logs-pane.open", panelMin);
  const buttons = shown(":is(header, main, .playback) button.btn");
  const isSimulation = !/^#(live|recording|class)/.test(location.hash);
  for (const names of [...always, ...simulated]) {
    const button = buttons.find((found) => names.includes(nameOf(found)));
    if (button) checkReachable(button);
    else if (isSimulation || always.includes(names)) problems.push(`${names[0]} is missing`);
  }
  for (const tab of shown("[role=tab]")) checkReachable(tab);
  return problems;
}

export interface Target {
  readonly name: string;
  readonly x: number;
  readonly y: number;
}

/** The controls that a pointer can reach now, by the part of the page that they are in. */
export function reachableControls(): Target[][] {
  const controls = "button:enabled, summary, label, td, [role=button], [role=slider], canvas";
  const parts = "dialog, [popover], [role=tablist], [role=tabpanel], .stage-area, .app > *";
  const found = new Map<Element | null, Target[]>();
  for (const control of document.querySelectorAll(controls)) {
    const { left, top, width, height } = control.getBoundingClientRect();
    const [x, y] = [left + width / 2, top + height / 2];
    if (!control.contains(document.elementFromPoint(x, y))) continue;
    const name = (control.ariaLabel ?? control.textContent).trim().slice(0, 50);
    const part = control.closest(parts);
    found.set(part, [...(found.get(part) ?? []), { name, x, y }]);
  }
  return [...found.values()];
}
