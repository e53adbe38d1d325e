<!-- The first difference between two compared runs, and what has come of it. -->
<script lang="ts">
  import { msg, t } from "../../../i18n";
  import { describeFirstDifference } from "../../../model/comparison/comparison";
  import { formatSeconds } from "../../../model/words/format";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import Rich from "../../widgets/Rich.svelte";
  import { comparison } from "./comparison.svelte";

  const { difference } = $derived(comparison);
  const sentence = $derived(describeFirstDifference(difference?.here, difference?.there));
</script>

<div role="status">
  {#if !difference}
    <p>{t("Both runs are the same so far.")}</p>
    <p class="muted">{t("What you do on one stage happens only there. Commands go where you choose below.")}</p>
  {:else if comparison.nowMicros < difference.micros}
    <p>
      <Rich message={msg("Both runs are the same until <link>{time}</link>.", { time: formatSeconds(difference.micros) })}>
        {#snippet link(words)}<button class="as-link" type="button" onclick={() => playback.seekTime(difference.micros)}>
            {words}
          </button>{/snippet}
      </Rich>
    </p>
  {:else}
    <p>
      {sentence}
      {#if comparison.nowMicros > difference.micros && !onScreen.playing}<button
          class="as-link"
          type="button"
          onclick={() => playback.seekTime(difference.micros)}
        >
          {t("Go there")}
        </button>{/if}
    </p>
    <p class="outcome">{comparison.outcome}</p>
  {/if}
</div>

<style>
  .outcome {
    font-weight: 600;
  }
</style>
