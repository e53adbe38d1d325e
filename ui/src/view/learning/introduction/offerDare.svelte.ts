import { extensions } from "../../session/extensions";
import TwoLeadersDare, { dare } from "./TwoLeadersDare.svelte";

/** Shows the dare whenever its run is on the stage, until the user dismisses it. */
export function offerDare(isRunShown: () => boolean): void {
  $effect.root(() => {
    const isShown = $derived(!dare.isDismissed && isRunShown());
    $effect(() => (isShown ? extensions.use({ notice: TwoLeadersDare }) : undefined));
  });
}
