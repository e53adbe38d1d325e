/** Runs in the browser, so it can use nothing outside itself. Returns what an audience could not read on the slide, once that is still. */
export async function slideProblems(): Promise<string[]> {
  const slide = document.querySelector(".slide")!;
  for (let before = ""; before !== slide.innerHTML || document.querySelector("[aria-busy=true]");) {
    before = slide.innerHTML;
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }
  // Stores may still be sliding to their places.
  for (const animation of document.getAnimations()) if (animation.effect?.getTiming().iterations !== Infinity) animation.finish();

  const problems: string[] = [];
  const isShown = (element: Element) => element.checkVisibility({ opacityProperty: true, visibilityProperty: true });
  const stores = new Set([...slide.querySelectorAll<SVGElement>("[data-store-id]")].map(({ dataset }) => dataset.storeId)).size;
  const lines: { text: string; node: Node; left: number; right: number; top: number; bottom: number }[] = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const [text, element] = [node.textContent!.trim(), node.parentElement!];
    if (!text || element.closest(".visually-hidden, title") || !isShown(element)) continue;
    const matrix = element instanceof SVGGraphicsElement ? element.getCTM()! : { a: 1, b: 0 };
    // WebKit's getScreenCTM leaves out the transforms of the HTML around an SVG.
    const svg = element.closest("svg");
    const outerScale = svg ? svg.getBoundingClientRect().width / parseFloat(getComputedStyle(svg).width) : 1;
    const size = parseFloat(getComputedStyle(element).fontSize) * Math.hypot(matrix.a, matrix.b) * outerScale;
    if (size < innerHeight / (stores > 5 ? 60 : 40) - 0.01) problems.push(`too small, ${size.toFixed(1)} px: ${text}`);
    const box = element
      .closest(".log-box, th, button, svg, .slide-logs, .caption, .aside, .status, .figure, [role=dialog], body")!
      .getBoundingClientRect();
    const part = (element.closest(".slide-logs, .aside, .figure, [role=dialog]") ?? slide).getBoundingClientRect();
    range.selectNode(node);
    // A range does not know that a text was squeezed into a length.
    const isSqueezed = element.hasAttribute("textLength") && element.childElementCount === 0;
    for (const { left, right, top, bottom } of (isSqueezed ? element : range).getClientRects()) {
      // A line's box is higher than its letters.
      const inset = matrix.b === 0 ? (bottom - top) / 5 : 0;
      const line = { text, node, left: left + 1, right: right - 1, top: top + inset, bottom: bottom - inset };
      if (right - left < size / 3) continue;
      if ([box, part].some((b) => line.left < b.left || line.right > b.right || line.top < b.top || line.bottom > b.bottom))
        problems.push(`cut off: ${text}`);
      const other = lines.find(
        (b) => b.node !== node && line.left < b.right && b.left < line.right && line.top < b.bottom && b.top < line.bottom,
      );
      if (other) problems.push(`overlap: ${other.text} / ${text}`);
      lines.push(line);
    }
  }

  const error = slide.querySelector(".caption.bad");
  if (error) problems.push(`an error: ${error.textContent}`);
  const { scrollWidth, scrollHeight } = document.documentElement;
  if (scrollWidth > innerWidth || scrollHeight > innerHeight) problems.push("the page scrolls");
  const controls = [...document.querySelectorAll("button, a, input, select, summary, [role=button], [tabindex='0']")];
  const counted = controls.filter((control) => isShown(control) && !control.matches("[data-store-id], .answer, .words *"));
  if (counted.length > 10) problems.push(`${counted.length} controls`);
  return problems;
}
