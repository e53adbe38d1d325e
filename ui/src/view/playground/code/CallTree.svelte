<!-- Calls, each with those that it has made. Only the way to the current one is unfolded at first. -->
<script lang="ts">
  import ChevronDown from "@lucide/svelte/icons/chevron-down";
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import { SvelteSet } from "svelte/reactivity";
  import { t } from "../../../i18n";
  import { pathTo, type Call } from "../../../model/code/trace";

  interface Props {
    roots: readonly Call[];
    current: Call | undefined;
    onchoose: (call: Call) => void;
  }

  const { roots, current, onchoose }: Props = $props();

  const unfolded = $derived(new SvelteSet(current ? pathTo({ call: current }).map(({ call }) => call) : []));
</script>

{#snippet list(calls: readonly Call[])}
  <ul>
    {#each calls as call (call)}
      {const children = $derived(call.children.filter(({ isForViewers }) => !isForViewers))}
      {const isOpen = $derived(unfolded.has(call))}
      <li>
        {#if children.length > 0}
          <button
            class="quiet"
            type="button"
            aria-label={t("Calls of {name}", { name: call.name })}
            aria-expanded={isOpen}
            onclick={() => (isOpen ? unfolded.delete(call) : unfolded.add(call))}
          >
            {#if isOpen}<ChevronDown aria-hidden="true" />{:else}<ChevronRight aria-hidden="true" />{/if}
          </button>
        {/if}
        <button class="name mono" type="button" translate="no" aria-current={call === current} onclick={() => onchoose(call)}>
          {call.name}
        </button>
        {#if isOpen}{@render list(children)}{/if}
      </li>
    {/each}
  </ul>
{/snippet}

{@render list(roots)}

<style>
  li {
    position: relative;
    white-space: nowrap;
  }

  li ul {
    margin-left: 0.9rem;
  }

  .quiet {
    position: absolute;
  }

  .name {
    min-height: 1.9rem;
    margin-left: 1.9rem;
    padding-inline: 0.3rem;
    border-radius: 0.4rem;
    font-size: 0.925rem;
  }

  .name:hover,
  .name[aria-current="true"] {
    background: var(--hover);
  }
</style>
