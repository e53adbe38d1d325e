/** Puts a scene on the stage: it opens what the scene speaks of, and has Play stop at its key moment. */
import { t } from "../../../i18n";
import type { SceneRun } from "../../../lesson/sceneLesson";
import { contributions } from "../../session/contributions.svelte";
import { extensions } from "../../session/extensions";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { runs } from "../../session/runs";
import { sharedSelection } from "../../session/sharedSelection.svelte";

const isAtStart = (): boolean => contributions.of("scene")?.seq === onScreen.seq;

/** title and note: in the language of the list of scenes. */
export async function openScene({ run, keySeq, opened }: SceneRun, title: string, note: string): Promise<void> {
  const sentence = (): string => (isAtStart() ? t("The scene is open. Press Play or Step.") : t("You have opened a scene."));
  if (!(await runs.open(run, { sentence, about: { origin: title } }))) return;
  const { runNumber, seq, status } = onScreen;
  sharedSelection.opened = opened;
  panels.logs = "open";
  panels.showStage();

  const end = $effect.root(() => {
    // After an action of the user's own, the run is no longer the scene.
    const isScene = $derived(
      onScreen.runNumber === runNumber && onScreen.status?.branchId === status?.branchId && onScreen.status?.actions === status?.actions,
    );
    $effect(() => (isScene ? extensions.use({ scene: { note, seq, keySeq } }) : queueMicrotask(end)));
  });
}
