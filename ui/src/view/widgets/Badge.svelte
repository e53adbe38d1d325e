<!-- A state that lasts, in a word or two. It opens its details. -->
<script lang="ts">
  import ChevronDown from "@lucide/svelte/icons/chevron-down";
  import type { Snippet } from "svelte";
  import Dialog from "./Dialog.svelte";

  interface Props {
    label: string;
    /** Of the details. */
    title: string;
    tone?: "good" | "wait" | "bad";
    open?: boolean;
    children: Snippet;
  }

  let { label, title, tone, open = $bindable(false), children }: Props = $props();
</script>

<button class="chip {tone}" type="button" aria-haspopup="dialog" onclick={() => (open = true)}>
  <span class="ellipsis">{label}</span><ChevronDown aria-hidden="true" size="1em" />
</button>
<Dialog bind:open {title}>{@render children()}</Dialog>

<style>
  button {
    gap: 0.15rem;
    min-width: 3.4rem;
    max-width: 22rem;
    padding-inline: 0.6rem 0.4rem;
    font-family: inherit;
    font-variant-numeric: tabular-nums;
  }

  button > :global(svg) {
    flex: none;
  }

  .good,
  .wait,
  .bad {
    border-color: currentColor;
  }
</style>
