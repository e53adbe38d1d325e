<!-- What has come of the user's latest step or action. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { describeOutcome, type Intervention } from "../../model/outcome/outcome";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";

  interface Props {
    intervention: Intervention;
  }
  const { intervention }: Props = $props();

  const text = $derived.by(() => {
    const { history, cluster, regionId } = onScreen;
    // A lesson says for itself what happens. The events of a compared run are not on this stage.
    if (contributions.activity.guided || contributions.of("cluster")) return intervention.words ?? "";
    const outcome = describeOutcome(intervention, { history, cluster, regionId });
    if (onScreen.isSimulated || typeof intervention.what === "string") return outcome;
    return outcome || (onScreen.playing ? t("Done.") : t("Done. The picture is paused: press Play to see it."));
  });
</script>

{#if text}<p class="outcome">{text}</p>{/if}

<style>
  .outcome {
    grid-column: 1;
  }
</style>
