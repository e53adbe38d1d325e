<!-- What has come of the user's latest step or action, and while the run is paused, what to try next. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { describeOutcome } from "../../model/words/outcome/outcome";
  import { chosenRun } from "../session/chosenRun.svelte";
  import { contributions } from "../session/contributions.svelte";
  import type { RunIntervention } from "../session/intervention.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { stepHint } from "./stepHint";

  interface Props {
    intervention: RunIntervention | null;
  }
  const { intervention }: Props = $props();

  const text = $derived.by(() => {
    if (!intervention) return "";
    // A lesson says for itself what happens.
    if (contributions.activity.guided) return intervention.words ?? "";
    const run = intervention.isOther ? chosenRun.otherState : onScreen;
    if (!run) return "";
    const { history, cluster } = run;
    const outcome = describeOutcome(intervention, { history, cluster, regionId: onScreen.regionId });
    if (outcome && intervention.isOther) return t("In the other run: {reason}", { reason: outcome });
    if (outcome && chosenRun.isOther) return t("In this run: {reason}", { reason: outcome });
    const awaitsLiveEvent = outcome === "" && !onScreen.isSimulated && typeof intervention.what !== "string";
    if (!awaitsLiveEvent) return outcome ?? "";
    return onScreen.playing ? t("Done.") : t("Done. The picture is paused: press Play to see it.");
  });

  /** After an action or a message, the sentence needs the room. */
  const hint = $derived.by(() => {
    const stepsByHand = !onScreen.playing && contributions.activity.ownsRun && !contributions.of("follows") && onScreen.seq > 0;
    const hasTicked = intervention?.what === "tick";
    return stepsByHand && (hasTicked || !intervention) ? stepHint(onScreen.cluster, onScreen.regionId, hasTicked) : "";
  });
</script>

{#if text || hint}<p>{text} <span class="muted">{hint}</span></p>{/if}
