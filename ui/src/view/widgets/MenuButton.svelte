<!-- A button that opens a menu of actions. -->
<script lang="ts">
  import ChevronUp from "@lucide/svelte/icons/chevron-up";
  import Ellipsis from "@lucide/svelte/icons/ellipsis";
  import type { Menus } from "./CommandMenu.svelte";
  import LazyMenu from "./LazyMenu.svelte";
  import type { MenuItem } from "./menuItem";

  interface Props {
    /** The button's accessible name, and the menu's title. */
    label: string;
    /** Otherwise it shows three dots. */
    showsLabel?: boolean;
    items: (menus: Menus) => readonly MenuItem[];
    onchoose: (item: MenuItem) => void;
  }

  const { label, showsLabel = false, items, onchoose }: Props = $props();
  let button: HTMLButtonElement;
  /** The button's position while the menu is open. */
  let anchor = $state.raw<DOMRect | null>(null);

  function close(chosen: MenuItem | null): void {
    anchor = null;
    button.focus();
    if (chosen) onchoose(chosen);
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== "ArrowDown") return;
    event.preventDefault();
    button.click();
  }
</script>

<button bind:this={button} class={showsLabel ? "btn" : "dots"} type="button" aria-label={label} aria-haspopup="menu" aria-expanded={anchor !== null} onclick={() => (anchor = anchor ? null : button.getBoundingClientRect())} {onkeydown}>
  {#if showsLabel}{label}<ChevronUp aria-hidden="true" />{:else}<Ellipsis aria-hidden="true" size="1.1rem" />{/if}
</button>
<LazyMenu title={label} {items} {anchor} onclose={close} />

<style>
  .btn {
    gap: 0.1rem;
  }

  .dots {
    display: grid;
    place-items: center;
    width: 2rem;
    height: 1.85rem;
    border-radius: 0.4rem;
    color: var(--muted);
  }

  :global(h2) > .dots {
    display: inline-grid;
    margin-left: 0.4rem;
    vertical-align: middle;
  }

  .dots:hover {
    background: var(--hover);
    color: var(--text);
  }
</style>
