/** Lets the reader continue in the playground, with the cluster that their lesson has on the stage. */
import { plainText, parseInline } from "../../../lesson/richText";
import { playground } from "../../playground/playground.svelte";
import { runs } from "../../session/runs";
import { learn } from "./learn.svelte";

export function tryThings(): void {
  const run = runs.simulation?.knownPosition?.run;
  if (!run) return;
  const about = { origin: plainText(parseInline(learn.lesson?.title ?? "")), isFromFile: learn.origin === "file" };
  // In the first minute, every command is the reader's, and time goes on.
  void playground.open(run, { about, isWork: learn.opening || learn.player?.wandered, play: learn.opening });
}
