<!-- What has come of the user's latest step or action, and while the run is paused, what to try next. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { describeOutcome, type Intervention } from "../../model/words/outcome/outcome";
  import { chosenRun } from "../session/chosenRun.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { stepHint } from "./stepHint";

  interface Props {
    intervention: Intervention | null;
  }
  const { intervention }: Props = $props();

  const text = $derived.by(() => {
    if (!intervention) return "";
    const { history, cluster, regionId } = onScreen;
    // A lesson says for itself what happens. The events of a compared run are not on this stage.
    if (contributions.activity.guided || chosenRun.isOther) return intervention.words ?? "";
    const outcome = describeOutcome(intervention, { history, cluster, regionId });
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
