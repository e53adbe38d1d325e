<!-- A panel that is a single line until it is used. The browser remembers which panels the user has opened or folded. -->
<script lang="ts" generics="Part">
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import type { Snippet } from "svelte";
  import { preferences, type FoldingPanel } from "../session/preferences.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";

  interface Props {
    name: FoldingPanel;
    title: string;
    /** What the line says while the panel is folded. */
    summary: string;
    /** The panel opens by itself, unless the user has folded it. */
    inUse?: boolean;
    load: () => Promise<{ default: Part }>;
    children?: Snippet<[Part]>;
    /** Stays visible while the panel is folded. */
    action?: Snippet;
  }

  const { name, title, summary, inUse = false, load, children, action }: Props = $props();
  const id = $props.id();
  const open = $derived(preferences.panels[name] ?? inUse);
</script>

<section aria-labelledby={id}>
  <div class="head">
    <h2 {id}>
      <button type="button" aria-expanded={open} onclick={() => preferences.setPanel(name, open === inUse ? !open : undefined)}>
        <ChevronRight aria-hidden="true" />{title}
      </button>
    </h2>
    {#if !open}<span class="summary ellipsis">{summary}</span>{/if}
    {@render action?.()}
  </div>
  <LazyComponent wanted={open} {load} {children} />
</section>

<style>
  /* Lines of folded panels belong together. */
  section:not(:has([aria-expanded="true"])) {
    margin-block: -0.3rem;
  }

  .head {
    display: flex;
    align-items: center;
    gap: 0.6rem;
  }

  h2 {
    flex: 1;
    margin: 0;
  }

  button {
    display: flex;
    align-items: center;
    gap: 0.3rem;
    width: 100%;
    min-height: 1.9rem;
    padding: 0;
    letter-spacing: inherit;
    text-align: left;
  }

  button:hover {
    color: var(--text);
  }

  button :global(svg) {
    width: 1rem;
    height: 1rem;
    margin-left: -0.2rem;
    transition: rotate 150ms;
  }

  [aria-expanded="true"] :global(svg) {
    rotate: 90deg;
  }

  .summary {
    color: var(--faint);
    font-size: 0.925rem;
  }
</style>
