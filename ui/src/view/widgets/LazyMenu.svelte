<!-- A menu of commands, which is loaded on first use. It can be dismissed before it has arrived. -->
<script lang="ts">
  import type { Menus } from "./CommandMenu.svelte";
  import LazyComponent from "./LazyComponent.svelte";
  import type { MenuItem } from "./menuItem";

  interface Props {
    title: string;
    items: (menus: Menus) => readonly MenuItem[];
    /** The box beside which the menu opens; null while it is closed. */
    anchor: DOMRect | null;
    isBrief?: boolean;
    /** chosen: null if the menu is closed without a choice. The caller returns the focus to where it was. */
    onclose: (chosen: MenuItem | null) => void;
  }

  const { title, items, anchor, isBrief, onclose }: Props = $props();

  /** A menu that has the focus takes the key itself. */
  function closeOnEscape(event: KeyboardEvent): void {
    if (!anchor || event.key !== "Escape" || event.defaultPrevented) return;
    event.preventDefault();
    onclose(null);
  }

  function closeOnOutsidePress({ target }: PointerEvent): void {
    // The button that opened the menu closes it itself.
    if (anchor && !(target as Element).closest('[role="menu"], [aria-haspopup="menu"][aria-expanded="true"]')) onclose(null);
  }
</script>

<svelte:document onkeydown={closeOnEscape} onpointerdowncapture={closeOnOutsidePress} />

<LazyComponent wanted={anchor !== null} load={() => import("./CommandMenu.svelte")}>
  {#snippet children(Menu)}{#if anchor}<Menu {title} {items} {anchor} {isBrief} {onclose} />{/if}{/snippet}
</LazyComponent>
