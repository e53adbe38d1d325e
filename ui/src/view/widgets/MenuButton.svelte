<!-- A button that opens a menu of actions. -->
<script lang="ts">
  import Ellipsis from "@lucide/svelte/icons/ellipsis";
  import type { Menus } from "./CommandMenu.svelte";
  import LazyMenu from "./LazyMenu.svelte";
  import type { MenuItem } from "./Menu.svelte";

  interface Props {
    /** The button's accessible name, and the menu's title. */
    label: string;
    items: (menus: Menus) => readonly MenuItem[];
    onchoose: (item: MenuItem) => void;
  }

  const { label, items, onchoose }: Props = $props();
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

<button bind:this={button} type="button" aria-label={label} aria-haspopup="menu" aria-expanded={anchor !== null} onclick={() => (anchor = anchor ? null : button.getBoundingClientRect())} {onkeydown}>
  <Ellipsis aria-hidden="true" size="1.1rem" />
</button>
<LazyMenu title={label} {items} {anchor} onclose={close} />

<style>
  button {
    display: grid;
    place-items: center;
    width: 2rem;
    height: 1.85rem;
    border-radius: 0.4rem;
    color: var(--muted);
  }

  button:hover {
    background: var(--hover);
    color: var(--text);
  }
</style>
