import type { Attachment } from "svelte/attachments";

/** Sizes of text on a slide, in rem. The last but three is 1/40 of its height, and those after it are for texts that are too long for a slide. */
const sizes = [1.6, 1.45, 1.3, 1.15, 1.05, 1, 0.93, 0.8, 0.65, 0.5];

/** Gives a box the largest font with which its content fits, whenever either changes. */
export function fitFont(sizeMax: number): Attachment<HTMLElement> {
  return (box) => {
    const fit = (): void => {
      for (const size of sizes.filter((size) => size <= sizeMax)) {
        box.style.fontSize = `${size}rem`;
        if (box.scrollHeight <= box.clientHeight + 1 && box.scrollWidth <= box.clientWidth + 1) return;
      }
    };
    const [resized, changed] = [new ResizeObserver(fit), new MutationObserver(fit)];
    resized.observe(box);
    changed.observe(box, { childList: true, characterData: true, subtree: true });
    box.addEventListener("load", fit, true);
    return () => [resized, changed].forEach((observer) => observer.disconnect());
  };
}
