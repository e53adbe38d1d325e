<!-- What one part of the loop does, all that it holds, and its names. -->
<script lang="ts">
  import { msg, t } from "../../../i18n";
  import { describePart, type InsideModel } from "../../../model/inside/insideModel";
  import { partDescriptions, partNames, type PartName } from "../../../model/inside/parts";
  import Rich from "../../widgets/Rich.svelte";

  interface Props {
    part: PartName | null;
    model: InsideModel;
    /** It covers the half of the picture that the part is not in. */
    isAbove: boolean;
    idOf: (part: PartName) => string;
  }

  const { model, part, isAbove, idOf }: Props = $props();
</script>

{#snippet names(label: string, list: readonly string[], where: readonly string[] = [])}
  <span class="names">
    <span class="muted">{label}</span>
    <code translate="no">{list.join(", ")}</code>
    {#if where.length > 0}<span class="muted" translate="no">({where.join(", ")})</span>{/if}
  </span>
{/snippet}

{#each partNames as name (name)}
  {const { title, sentence, here, files, first, today } = $derived(partDescriptions[name])}
  <div class={["explanation", { above: isAbove }]} hidden={part !== name}>
    <div id={idOf(name)}>
      <p><Rich message={msg("<strong>{title}.</strong> {explanation}", { title, explanation: sentence })} /></p>
      <p>
        {@render names(t("Here:"), here, files)}
        {@render names(t("TiKV's first raftserver:"), first)}
        {@render names(t("TiKV today:"), today)}
      </p>
    </div>
    {#if part === name && model.rows[name].length > 0}<p class="contents muted">{describePart(model, name)}</p>{/if}
  </div>
{/each}

<style>
  .explanation {
    position: absolute;
    inset: auto 0.5rem 0.3rem;
    padding: 0.5rem 0.7rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.55rem;
    background: var(--panel);
    box-shadow: var(--shadow);
    font-size: 0.925rem;
    line-height: 1.35;
    overflow-wrap: anywhere;
    pointer-events: none;
  }

  .above {
    inset-block: 0.3rem auto;
  }

  .contents {
    margin-top: 0.3rem;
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
</style>
