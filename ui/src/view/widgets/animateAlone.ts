/**
 * Animations that the browser runs without the page. It would have to lay out and paint the page again when an animation without a
 * start time begins, and whenever one ends. So each has a start time, and they all end together.
 */
const endsEveryMillis = 1000;
/** Before an element's animation ends, the page has removed the element if it was only there for that. */
const removedAfterMillis = 300;

/** The element stays as the last keyframe leaves it, until the animation is cancelled. */
export function animateAlone(element: Element, keyframes: readonly Keyframe[], durationMillis: number): Animation | null {
  const now = document.timeline.currentTime;
  if (typeof now !== "number" || element.closest(".still")) return null;
  const end = Math.ceil((now + durationMillis + removedAfterMillis) / endsEveryMillis) * endsEveryMillis;
  const last = keyframes.length - 1;
  const moving = keyframes.map((keyframe, i) => ({ ...keyframe, offset: ((i / last) * durationMillis) / (end - now) }));
  const animation = element.animate([...moving, { ...keyframes[last], offset: 1 }], { duration: end - now, fill: "forwards" });
  animation.startTime = now;
  return animation;
}

const slideMillis = 450;

/** Returns an attachment for each position of an element. While isMoving, the element slides there from the position before. */
export function slide(isMoving: () => boolean): (x: number, y: number) => (element: Element) => (() => void) | undefined {
  const positions = new WeakMap<Element, readonly [number, number]>();
  return (x, y) => (element) => {
    const [fromX, fromY] = positions.get(element) ?? [x, y];
    positions.set(element, [x, y]);
    if (!isMoving() || (fromX === x && fromY === y)) return;
    const animation = animateAlone(element, [{ transform: `translate(${fromX - x}px, ${fromY - y}px)`, easing: "ease-in-out" }, { transform: "none" }], slideMillis);
    return () => animation?.cancel();
  };
}

export type Slide = ReturnType<typeof slide>;
