<!-- The one rule that a store follows at the instant on a slide. -->
<script lang="ts">
  import { say, t } from "../../../i18n";
  import { storeName } from "../../../model/words/describe/names";
  import { joinFacts } from "../../../model/words/format";
  import { ruleOf } from "../../../model/words/rules/figure2";
  import { onScreen } from "../../session/onScreen.svelte";
  import { fitFont } from "./fitFont";
  import { ShownRules } from "../../playground/rules/shownRules.svelte";

  const shown = new ShownRules();
  /** While the run plays, the latest one stays, so that it can be read. */
  const current = $derived.by(() => {
    const turn = shown.turns.findLast(({ timeMicros }) => onScreen.playing || timeMicros === onScreen.cluster.timeMicros);
    return turn && { storeId: turn.storeId, ...turn.applications[0] };
  });
</script>

<section class="slide-rule" aria-label={t("Rule")} {@attach fitFont(1.1)}>
  {#if current}
    {const { group, section, statement } = $derived(ruleOf(current.rule))}
    <p>{say(statement)} <span class="muted">{joinFacts([say(group.title), section && say(section)])}</span></p>
    <p class={["values", { bad: current.isBroken }]}>
      {current.storeId > 0 ? t("{store}: {sentence}", { store: storeName(current.storeId), sentence: current.sentence }) : current.sentence}
    </p>
  {:else}
    <p class="muted">{t("The events show no rule at this instant.")}</p>
  {/if}
</section>

<style>
  section {
    display: grid;
    align-content: safe center;
    margin: 0 0.6rem 0.2rem;
    padding: 0 0.5rem;
    border: 1px solid var(--line);
    border-radius: 0.5rem;
    background: var(--panel);
    contain: size;
    line-height: 1.15;
    text-align: center;
  }

  .values {
    font-weight: 600;
  }
</style>
