/** Step and Back, for their buttons and their keys. */
import { Capability } from "../../../pb/sessionpb/v1/session_pb";
import { onScreen } from "../onScreen.svelte";
import { stepping, type Direction } from "../stepping.svelte";

export function canPressStep(direction: Direction): boolean {
  if (!stepping.isOffered) return false;
  if (direction === "forward") return onScreen.can(Capability.PLAY) && onScreen.seq > 0;
  return onScreen.can(Capability.GO_BACK) && onScreen.seq > 1;
}

/** Rejects if that part of the page cannot be loaded. */
export async function pressStep(direction: Direction): Promise<void> {
  if (!canPressStep(direction)) return;
  stepping.presses.push(direction);
  try {
    const { stepper } = await import("../step/stepper.svelte");
    stepper.takePresses();
  } catch (error) {
    stepping.cancel();
    throw error;
  }
}
