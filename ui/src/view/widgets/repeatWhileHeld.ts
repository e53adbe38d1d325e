import type { Attachment } from "svelte/attachments";

/** As a key of a keyboard does. */
const delayMillis = 400;
const intervalMillis = 120;

/** Makes a button do its work on a click, and again and again while it is held. Each time waits until the one before has ended. */
export function repeatWhileHeld(work: () => Promise<boolean>): Attachment<HTMLButtonElement> {
  return (button) => {
    /** The press that goes on; null if there is none. */
    let press: object | null = null;
    let hasRepeated = false;

    function repeatAfter(millis: number, own: object): void {
      setTimeout(async () => {
        if (press !== own) return;
        hasRepeated = true;
        if (await work()) repeatAfter(intervalMillis, own);
      }, millis);
    }

    function begin(event: PointerEvent): void {
      if (event.button !== 0) return;
      hasRepeated = false;
      press = {};
      repeatAfter(delayMillis, press);
    }

    function end(): void {
      press = null;
    }

    function click(event: MouseEvent): void {
      // A click by keyboard has no count, and follows no press.
      if (!hasRepeated || event.detail === 0) void work();
    }

    /** A long touch would open the browser's menu. */
    function keepPressing(event: Event): void {
      if (press) event.preventDefault();
    }

    const listening = new AbortController();
    const options = { signal: listening.signal };
    button.addEventListener("pointerdown", begin, options);
    button.addEventListener("click", click, options);
    button.addEventListener("contextmenu", keepPressing, options);
    for (const type of ["pointerup", "pointercancel", "pointerleave"]) button.addEventListener(type, end, options);
    return () => {
      end();
      listening.abort();
    };
  };
}
