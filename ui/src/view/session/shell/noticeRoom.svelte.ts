/** How much of the notices a small window shows. Beside the stage, they always have room. */
import { panels } from "../panels.svelte";
import { arrangement } from "./arrangement.svelte";

/** bell: only their number. open: their text, in their usual place. sheet: instead of the stage. */
type Size = "none" | "bell" | "open" | "sheet";

class NoticeRoom {
  count = $state(0);
  /** The user has gone on, or has put them away. A new notice opens them again. */
  isFolded = $state(false);
  /** What the row below a phone's stage leaves beside its own controls. undefined: it has none. */
  widthInRow = $state<number>();

  readonly size: Size = $derived.by(() => {
    if (this.count === 0) return "none";
    if (arrangement.hasSheets && panels.sheet === "notices") return "sheet";
    return this.isFolded && arrangement.form !== "columns" ? "bell" : "open";
  });

  readonly sizeInRow: Size = $derived(arrangement.hasSheets && this.size !== "sheet" ? this.size : "none");
}

export const noticeRoom = new NoticeRoom();
