<!--
  An open menu of actions (WAI-ARIA menu pattern): arrow keys, Home, End and first letters move the focus. Escape and
  Tab close it. A submenu takes the menu's place.
-->
<script module lang="ts">
  import { t } from "../../i18n";
  import type { MenuAction } from "../../model/actions/membershipActions";

  export interface MenuItem extends MenuAction {
    /** Called instead of sending an action. */
    readonly run?: () => void;
  }

  export function whyItem(run: () => void): MenuItem {
    return { name: t("Why?"), detail: t("what has led to this"), refusal: "", action: null, run };
  }
</script>

<script lang="ts">
  import { onMount, tick } from "svelte";

  interface Props {
    title: string;
    items: readonly MenuItem[];
    /** The menu opens below this box, or above it if there is no room. */
    anchor: DOMRect;
    /** chosen: null if the menu is closed without a choice. The caller returns the focus to where it was. */
    onclose: (chosen: MenuItem | null) => void;
  }

  const { title, items, anchor, onclose }: Props = $props();
  const id = $props.id();
  const back: MenuItem = $derived({ name: t("Back"), detail: t("to all actions"), refusal: "", action: null });

  let menu: HTMLDivElement;
  let width = $state(0);
  let height = $state(0);
  const left = $derived(Math.max(8, Math.min(anchor.left, innerWidth - width - 8)));
  const top = $derived(anchor.bottom + height + 12 > innerHeight ? Math.max(8, anchor.top - height - 4) : anchor.bottom + 4);

  /** The name of the item whose submenu is open; empty for the top level. */
  let openItem = $state("");
  const submenu = $derived(items.find((i) => i.name === openItem)?.submenu);
  const shown = $derived<readonly MenuItem[]>(submenu ? [...submenu, back] : items);

  onMount(() => {
    menu.showPopover();
    focusItem("");
  });

  /** Focuses the first item if none has this name. */
  function focusItem(name: string): void {
    (menu.querySelector<HTMLElement>(`[data-name="${CSS.escape(name)}"]`) ?? menu.querySelector("button") ?? menu).focus();
  }

  async function showSubmenu(name: string): Promise<void> {
    const left = openItem;
    openItem = name;
    await tick();
    focusItem(left);
  }

  /** An item keeps the focus while others come and go. A translation may give two items the same name. */
  function keyOf(item: MenuItem): string {
    return `${item.name} ${shown.filter((i) => i.name === item.name).indexOf(item)}`;
  }

  function choose(item: MenuItem): void {
    if (item.refusal) return;
    if (item === back) void showSubmenu("");
    else if (item.submenu) void showSubmenu(item.name);
    else onclose(item);
  }

  function onkeydown(event: KeyboardEvent): void {
    const at = shown.findIndex((i) => i.name === (document.activeElement as HTMLElement).dataset.name);
    const focus = (index: number) => focusItem(shown.at(index % shown.length)?.name ?? "");
    switch (event.key) {
      case "ArrowDown":
        focus(at + 1);
        break;
      case "ArrowUp":
        focus(at - 1);
        break;
      case "Home":
        focus(0);
        break;
      case "End":
        focus(-1);
        break;
      case "ArrowRight":
        if (shown[at]?.submenu) choose(shown[at]);
        break;
      case "ArrowLeft":
        if (submenu) void showSubmenu("");
        break;
      case "Escape":
        if (submenu) void showSubmenu("");
        else onclose(null);
        break;
      case "Tab":
        // The browser then moves the focus on from where it returned to.
        onclose(null);
        return;
      default: {
        if (!/^\S$/.test(event.key) || event.ctrlKey || event.metaKey || event.altKey) return;
        const next = [...shown.slice(at + 1), ...shown].find((i) => i.name.toLowerCase().startsWith(event.key.toLowerCase()));
        if (next) focusItem(next.name);
      }
    }
    event.preventDefault();
  }
</script>

<svelte:window onresize={() => onclose(null)} onblur={() => onclose(null)} />

<div
  bind:this={menu}
  bind:offsetWidth={width}
  bind:offsetHeight={height}
  class="menu"
  popover="manual"
  role="menu"
  tabindex="-1"
  aria-label={openItem ? t("{menu}: {submenu}", { menu: title, submenu: openItem }) : title}
  style:left="{left}px"
  style:top="{top}px"
  {onkeydown}
  oncontextmenu={(event) => event.preventDefault()}
>
  <div class="title" aria-hidden="true">{title}{openItem && ` · ${openItem}`}</div>
  {#each shown as item, at (keyOf(item))}
    <button
      type="button"
      role="menuitem"
      tabindex="-1"
      class={{ danger: item.danger }}
      aria-disabled={item.refusal ? true : undefined}
      aria-label={item.name}
      aria-describedby="{id}-{at}"
      aria-haspopup={item.submenu ? "menu" : undefined}
      data-name={item.name}
      onclick={() => choose(item)}
    >
      <span>{item.name}{#if item.submenu}<i aria-hidden="true">›</i>{/if}</span>
      <small id="{id}-{at}">{item.refusal ? t("Not now: {refusal}", { refusal: item.refusal }) : item.detail}</small>
    </button>
  {:else}
    <div class="title">{t("No actions are available here.")}</div>
  {/each}
</div>

<style>
  .menu {
    min-width: 13rem;
    max-width: min(22rem, calc(100vw - 16px));
    max-height: calc(100dvh - 16px);
    padding: 0.3rem;
    border-radius: 0.6rem;
    outline: none;
  }

  button {
    display: block;
    width: 100%;
    padding: 0.4rem 0.65rem;
    border-radius: 0.4rem;
    text-align: left;
  }

  button:hover,
  button:focus-visible {
    background: var(--hover);
  }

  i {
    float: right;
    color: var(--muted);
    font-style: normal;
  }

  .title,
  small {
    display: block;
    color: var(--muted);
    font-size: max(12px, 0.925rem);
  }

  .title {
    padding: 0.3rem 0.65rem;
  }

  .danger span {
    color: var(--bad);
  }

  [aria-disabled="true"] {
    cursor: default;
  }

  [aria-disabled="true"] span {
    color: var(--faint);
  }
</style>
