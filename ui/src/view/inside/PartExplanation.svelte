<!-- What one part of the loop does, and its names. All explanations take the same room, so that nothing moves when another is shown. -->
<script lang="ts">
  import { msg, t, tc } from "../../i18n";
  import { partDescriptions, partNames, type PartName } from "../../model/inside/parts";
  import Rich from "../widgets/Rich.svelte";

  interface Props {
    part: PartName | null;
    /** Shown without a part. */
    hint: string;
    idOf: (part: PartName) => string;
  }

  const { part, hint, idOf }: Props = $props();
  /** With little room, the names take the place of the sentence on request. */
  let showsNames = $state(false);
</script>

{#snippet names(label: string, list: readonly string[], where: readonly string[] = [])}
  <span class="names">
    <span class="muted">{label}</span>
    <code translate="no">{list.join(", ")}</code>
    {#if where.length > 0}<span class="muted files" translate="no">({where.join(", ")})</span>{/if}
  </span>
{/snippet}

<div class="explanation" class:with-names={showsNames}>
  <p class="muted" class:shown={!part}>{hint}</p>
  {#each partNames as name (name)}
    {@const { title, sentence, here, files, first, today } = partDescriptions[name]}
    <div id={idOf(name)} class:shown={part === name}>
      <p class="sentence"><Rich message={msg("<strong>{title}.</strong> {explanation}", { title, explanation: sentence })} /></p>
      <p class="all-names">
        {@render names(t("Here:"), here, files)}
        {@render names(t("TiKV's first raftserver:"), first)}
        {@render names(t("TiKV today:"), today)}
      </p>
    </div>
  {/each}
  <button
    class="btn"
    class:shown={part}
    type="button"
    aria-pressed={showsNames}
    title={t("What this part is called here and in TiKV")}
    onclick={() => (showsNames = !showsNames)}
  >
    {tc("of functions", "Names")}
  </button>
</div>

<style>
  .explanation {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    font-size: 0.925rem;
    line-height: 1.35;

    > * {
      grid-area: 1 / 1;
      visibility: hidden;
    }

    > .shown {
      visibility: visible;
    }
  }

  code {
    font: inherit;
    font-family: var(--mono);
    overflow-wrap: anywhere;
  }

  .names {
    display: inline-block;
    margin-right: 0.6rem;
  }

  .explanation > button {
    display: none;
    grid-area: 1 / 2;
    align-self: start;
    margin-left: 0.4rem;
    padding-inline: 0.45rem;
  }

  @container (width < 700px) or (height < 420px) {
    .explanation > button {
      display: block;
    }

    .files,
    .with-names .sentence,
    .explanation:not(.with-names) .all-names {
      display: none;
    }
  }
</style>
