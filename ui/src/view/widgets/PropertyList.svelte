<!-- A list of properties: names on the left, values on the right. Terms of the glossary are explained. -->
<script module lang="ts">
  import type { GlossaryKey } from "./glossary";
  import { termName } from "./termName";

  /** The terms explain the name and the value. */
  export type Row = readonly [name: string, value: string | number, term?: GlossaryKey, valueTerm?: GlossaryKey];

  export function termRow(term: GlossaryKey, value: string | number): Row {
    return [termName(term), value, term];
  }
</script>

<script lang="ts">
  import type { Snippet } from "svelte";
  import GlossaryTerm from "./GlossaryTerm.svelte";

  interface Props {
    title: string;
    /** Follows the title. */
    more?: Snippet;
    /** Comes before the rows. */
    actions?: Snippet;
    rows: readonly Row[];
  }

  const { title, more, actions, rows }: Props = $props();
</script>

<section aria-label={title}>
  <h2>{title}{@render more?.()}</h2>
  {@render actions?.()}
  <dl class="property-list">
    {#each rows as [name, value, term, valueTerm], at (at)}
      <dt>{#if term}<GlossaryTerm of={term} label={name} />{:else}{name}{/if}</dt>
      <dd>{#if valueTerm}<GlossaryTerm of={valueTerm} label={String(value)} />{:else}{value}{/if}</dd>
    {/each}
  </dl>
</section>
