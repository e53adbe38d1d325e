import type { Measure } from "./insideLayout";

const widthsMax = 5_000;

/** Measures text in the page's fonts. */
export function newMeasure(): Measure {
  const style = getComputedStyle(document.documentElement);
  const [plain, mono] = ["--font", "--mono"].map((name) => {
    const context = document.createElement("canvas").getContext("2d")!;
    context.font = `12px ${style.getPropertyValue(name)}`;
    return { context, widths: new Map<string, number>() };
  });
  return (text, isMono) => {
    const { context, widths } = isMono ? mono : plain;
    if (widths.size > widthsMax) widths.clear();
    if (!widths.has(text)) widths.set(text, context.measureText(text).width);
    return widths.get(text)!;
  };
}
