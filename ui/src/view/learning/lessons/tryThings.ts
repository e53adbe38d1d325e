/** Lets the reader continue in the playground, with the cluster that their lesson has on the stage. */
import { plainText, parseInline } from "../../../lesson/richText";
import { playground } from "../../playground/playground.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";
import { learn } from "./learn.svelte";

export async function tryThings(): Promise<void> {
  const { signal } = onScreen;
  const other = await runs.exportOtherRun();
  const run = runs.simulation?.knownPosition?.run;
  if (!run || signal.aborted) return;
  const about = { origin: plainText(parseInline(learn.lesson?.title ?? "")), isFromFile: learn.origin === "file", givenActions: 0 };
  // In the first minute, every command is the reader's, and time goes on.
  await playground.open(run, { about, other, isWork: learn.opening || learn.player?.wandered, play: learn.opening });
}
