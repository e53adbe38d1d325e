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
  /** Beside the buttons of a phone's row of replies, it has a few words and leads to the rest. */
  const noticeInRowMin = { width: 130, height: 40 };
  const noticeMin = { width: 240, height: 24 };

  const problems: string[] = [];
  const nameOf = (element: Element): string => (element.ariaLabel ?? element.textContent).trim();
  const shown = (selector: string): HTMLElement[] =>
    [...document.querySelectorAll<HTMLElement>(selector)].filter((element) => element.checkVisibility({ visibilityProperty: true }));

  function isOutside(element: Element): boolean {
    const { left, top, right, bottom } = element.getBoundingClientRect();
    return left < -1 || top < -1 || right > innerWidth + 1 || bottom > innerHeight + 1;
  }

  /** A page that scrolls moves along behind its notices, so it is left out. */
  function checkNoticesCoverNothing(): void {
    for (const control of shown(".app:not(.stacked) > :not(.notices) :is(button, select, input, [role=button], .sentence)")) {
      const { x, y, width, height } = control.getBoundingClientRect();
      const layers = document.elementsFromPoint(x + width / 2, y + height / 2);
      if (layers.includes(control) && layers[0].closest(".notices")) problems.push(`a notice covers ${nameOf(control)}`);
    }
  }

  function checkReachable(element: Element): void {
    const { left, top, right, bottom } = element.getBoundingClientRect();
    const onTop = document.elementFromPoint((left + right) / 2, (top + bottom) / 2);
    if (isOutside(element)) {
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
  const covers = shown("dialog:modal, .slide, :popover-open");
  if (covers.length > 0) return covers.filter(isOutside).map((cover) => `${nameOf(cover).slice(0, 50)} is outside the window`);

  if (document.documentElement.scrollWidth > innerWidth) problems.push("the page is too wide");
  checkSize(".stage-area", stageMin);
  checkSize("[role=tabpanel]", panelMin);
  checkSize(".sheets > .notices.as-open", noticeInRowMin);
  checkSize(":not(.sheets) > .notices.as-open, .notices.as-sheet", noticeMin);
  checkNoticesCoverNothing();
  for (const next of shown(".step-card footer .primary")) checkReachable(next);
  if (shown(".app > .card").length > 0) return problems;

  // A low window scrolls, and keeps only the playback controls in view.
  const scrolls = innerHeight < 500;
  if (!scrolls) checkSize(".logs-pane.open", panelMin);
  const buttons = shown(":is(header, main, .playback) button.btn");
  const isSimulation = !/^#(live|recording|class)/.test(location.hash);
  for (const names of scrolls ? always : [...always, ...simulated]) {
    const button = buttons.find((found) => names.includes(nameOf(found)));
    if (button) checkReachable(button);
    else if (isSimulation || always.includes(names)) problems.push(`${names[0]} is missing`);
  }
  if (!scrolls) for (const tab of shown("[role=tab]")) checkReachable(tab);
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
