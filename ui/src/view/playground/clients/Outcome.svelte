<!-- What has come of the user's latest action, and while the run is paused, what to try next. -->
<script lang="ts">
  import { contributions } from "../../session/contributions.svelte";
  import type { RunIntervention } from "../../session/intervention.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { stepping } from "../../session/stepping.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { actionOutcome } from "./outcomeText";
  import { stepHint } from "./stepHint";

  interface Props {
    intervention: RunIntervention | null;
  }
  const { intervention }: Props = $props();

  const text = $derived(actionOutcome());
  /** After an action or a message, the sentence needs the room. */
  const hint = $derived.by(() => {
    if (arrangement.isStageCovered || stepping.isMoving || (text && !intervention)) return "";
    const stepsByHand = !onScreen.playing && contributions.activity.ownsRun && !contributions.of("follows") && onScreen.seq > 0;
    const hasTicked = intervention?.what === "tick";
    return stepsByHand && (hasTicked || !intervention) ? stepHint(onScreen.cluster, onScreen.regionId, hasTicked) : "";
  });
</script>

{#if text || hint}<p>{text} <span class="muted">{hint}</span></p>{/if}
