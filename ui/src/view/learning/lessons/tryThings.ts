/** Lets the reader continue in the playground, with the cluster that their lesson has on the stage. */
import { playground } from "../../playground/playground.svelte";
import { router } from "../../session/navigation/router.svelte";
import { learn } from "./learn.svelte";
import { ownRunOf } from "./ownRun";

export function tryThings(): void {
  const { player, about } = learn;
  const kept = ownRunOf({ ...about, givenActions: 0 });
  if (!kept) return;
  if (player?.wandered) void kept.save(true);
  void router.navigate(playground.routeTo(kept));
}
