<!--
  An open menu of actions (WAI-ARIA menu pattern): arrow keys, Home, End and first letters move the focus. Escape and
  Tab close it. A submenu takes the menu's place.
-->
<script lang="ts">
  import { onMount, tick } from "svelte";
  import { t } from "../../i18n";
  import type { MenuItem } from "./menuItem";

  interface Props {
    title: string;
    items: readonly MenuItem[];
    /** The menu opens below this box, or above it if there is no room. */
    anchor: DOMRect;
    /** It begins with only the common items, beside the box. Until the user moves into it, keys are the page's shortcuts. */
    isBrief?: boolean;
    /** chosen: null if the menu is closed without a choice. The caller returns the focus to where it was. */
    onclose: (chosen: MenuItem | null) => void;
  }

  const { title, items, anchor, isBrief = false, onclose }: Props = $props();
  const id = $props.id();
  const back: MenuItem = $derived({ name: t("Back"), detail: t("to all actions"), refusal: "", action: null });

  let menu: HTMLDivElement;
  /** From the observer's entry. Measuring while a style sheet loads makes WebKit report a ResizeObserver loop. */
  let sizes = $state.raw<readonly ResizeObserverSize[]>();
  const { inlineSize: width, blockSize: height } = $derived(sizes?.[0] ?? { inlineSize: 0, blockSize: 0 });
  const { left, top } = $derived.by(() => {
    const inWindow = (at: number, size: number, room: number): number => Math.max(8, Math.min(at, room - size - 8));
    const beside = [anchor.right + 6, anchor.left - width - 6].find((x) => x === inWindow(x, width, innerWidth));
    if (isBrief && beside !== undefined) return { left: beside, top: inWindow(anchor.top, height, innerHeight) };
    const top = anchor.bottom + height + 12 > innerHeight ? anchor.top - height - 4 : anchor.bottom + 4;
    return { left: inWindow(anchor.left, width, innerWidth), top: Math.max(8, top) };
  });

  const more: MenuItem = $derived({ name: t("More actions"), detail: "", refusal: "", action: null, submenu: [] });
  let hasAskedForMore = $state(false);
  const showsFew = $derived(isBrief && !hasAskedForMore);
  const topItems = $derived(showsFew ? [...items.filter(({ isCommon }) => isCommon), more] : items);

  /** The name of the item whose submenu is open; empty for the top level. */
  let openItem = $state("");
  const submenu = $derived(items.find((i) => i.name === openItem)?.submenu);
  const shown = $derived<readonly MenuItem[]>(submenu ? [...submenu, back] : topItems);

  onMount(() => {
    menu.showPopover();
    if (isBrief) menu.focus();
    else focusItem("");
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
    hasAskedForMore ||= item === more;
    if (item === back || item === more) void showSubmenu("");
    else if (item.submenu) void showSubmenu(item.name);
    else onclose(item);
  }

  function onkeydown(event: KeyboardEvent): void {
    const isShortcut = event.key.length === 1 || ["ArrowLeft", "ArrowRight", "PageUp", "PageDown"].includes(event.key);
    if (showsFew && event.target === menu && isShortcut) return onclose(null);
    const at = shown.findIndex((i) => i.name === (document.activeElement as HTMLElement).dataset.name);
    const focus = (index: number) => focusItem(shown.at(index % shown.length)?.name ?? "");
    switch (event.key) {
      case "ArrowDown":
        focus(at + 1);
        break;
      case "ArrowUp":
        focus(Math.max(at, 0) - 1);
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
  bind:borderBoxSize={sizes}
  class={["menu", { few: showsFew }]}
  data-passes-keys={showsFew || undefined}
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
      title={showsFew ? item.detail : undefined}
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
    font-size: 1rem;
    font-weight: 400;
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
    margin-left: 0.6rem;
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

  /* The stage stays in view. */
  .few {
    min-width: 8rem;

    .title,
    button:not([aria-disabled]) small {
      display: none;
    }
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
