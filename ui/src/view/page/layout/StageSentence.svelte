<!-- What the user's step has done, or else what Present would say about the instant. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { describeSituation } from "../../../model/words/moments/situation";
  import { joinSentences } from "../../../model/words/format";
  import { catalog } from "../../../i18n";
  import { stepOutcome } from "../../playground/clients/outcomeText";
  import LinkedSentence from "../../learning/lessons/LinkedSentence.svelte";
  import { ShownMoment } from "../../session/step/shownMoment.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { eventList } from "../../session/eventList.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { speedIndexDefault } from "../../session/playbackSpeeds";
  import { stepping } from "../../session/stepping.svelte";
  import { countColumns } from "../../widgets/fitText";

  /** The width of an average letter in the large font. */
  const columnPixels = 9.5;
  const largeLinesMax = 2;

  const shown = new ShownMoment();
  const hasStores = $derived(onScreen.cluster.stores.length > 0);
  /** Nobody could read a sentence for each moment. */
  const isFast = $derived(onScreen.speedIndex > speedIndexDefault || Boolean(onScreen.config?.workloads.length));

  const ofInstant = $derived.by(() => {
    if (!hasStores) return "";
    if (stepping.standstill) return joinSentences([shown.situation, stepping.standstill]);
    if (!onScreen.playing) return stepOutcome() || shown.caption;
    if (!isFast && !shown.isOutdated) return shown.caption;
    // It changes as often as the event list.
    void [eventList.seq, catalog()];
    const { regionId } = onScreen;
    return untrack(() => describeSituation(onScreen.cluster, regionId));
  });

  /** On the way to a moment, the previous sentence stays. */
  let sentenceBefore = "";
  const sentence = $derived.by(() => {
    if (!stepping.isMoving || sentenceBefore === "") sentenceBefore = ofInstant;
    return sentenceBefore;
  });

  /** Otherwise the announcer tells screen readers what happens. */
  const isNarrated = $derived(Boolean(contributions.of("scene") ?? contributions.of("follows")));

  let width = $state(0);
  const isShort = $derived(countColumns(sentence) * columnPixels < largeLinesMax * width);
</script>

<div bind:clientWidth={width}></div>
<p class={{ short: isShort }} role={isNarrated ? "status" : undefined}>
  {#if onScreen.playing && !isNarrated}{sentence}{:else}<LinkedSentence text={sentence} />{/if}
</p>

<style>
  p {
    line-height: 1.15;
  }

  .short {
    font-size: 1.2rem;
    font-weight: 600;
  }
</style>
