/** Runs in the browser, so it can use nothing outside itself. Returns what cannot be read on the paused stage. */
export async function stageProblems(checksArrows: boolean): Promise<string[]> {
  const stage = document.querySelector("main .stage")!;
  for (let before = ""; before !== stage.innerHTML;) {
    before = stage.innerHTML;
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }
  const problems: string[] = [];
  const frame = stage.getBoundingClientRect();
  const texts = [...stage.querySelectorAll("text")]
    .filter((element) => element.textContent.trim() && element.checkVisibility({ opacityProperty: true }))
    .map((element) => {
      const { left, right, top, bottom, height, width } = element.getBoundingClientRect();
      // A line's box is higher than its letters, and a key ends with a space that its value overlaps.
      const inset = Math.min(height, width * 3) / 5;
      const space = /\u00a0$/.test(element.textContent) ? 4 : 1;
      return { element, words: element.textContent.trim(), left: left + 1, right: right - space, top: top + inset, bottom: bottom - inset };
    });
  for (const [at, a] of texts.entries()) {
    if (a.left < frame.left || a.right > frame.right || a.top < frame.top || a.bottom > frame.bottom) problems.push(`outside: ${a.words}`);
    const other = texts.slice(at + 1).find((b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom);
    if (other) problems.push(`overlap: ${a.words} / ${other.words}`);
  }
  if (!checksArrows) return problems;

  const ofStores = texts.filter(({ element }) => element.closest("[data-label-of], [data-store-id]"));
  for (const arrow of stage.querySelectorAll<SVGPathElement>("[data-arrow], [data-client-store]")) {
    const points = Array.from({ length: arrow.getTotalLength() / 3 }, (_, at) =>
      arrow.getPointAtLength(3 * at).matrixTransform(arrow.getScreenCTM()!),
    );
    const crossed = ofStores.find((a) => points.some(({ x, y }) => a.left < x && x < a.right && a.top < y && y < a.bottom));
    if (crossed) problems.push(`the arrow ${arrow.dataset.arrow ?? "of the client"} crosses ${crossed.words}`);
  }
  return problems;
}
