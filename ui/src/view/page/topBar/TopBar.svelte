<script lang="ts">
  import MenuIcon from "@lucide/svelte/icons/menu";
  import Search from "@lucide/svelte/icons/search";
  import type { Snippet } from "svelte";
  import { t } from "../../../i18n";
  import { shownViolation } from "../../playground/checks/shownViolation.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { focusTab } from "../../session/focusTab";
  import { panels } from "../../session/panels.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { isSmallScreen } from "../../widgets/smallScreen";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import type { MenuItem } from "../../widgets/menuItem";
  import { newRunItem, shareItem } from "../actions/barActions";
  import ModeSwitch from "./ModeSwitch.svelte";

  interface Props {
    /** It has only the badges, if there are any. */
    isBare: boolean;
    hasPanel: boolean;
    height: number;
    /** The way into a class. */
    children: Snippet;
  }

  let { isBare, hasPanel, height = $bindable(), children }: Props = $props();

  let menu: HTMLElement;
  let wasMenuOpened = $state(false);

  /** It stays open for the settings, which people try one after the other. */
  function closeMenu({ target }: Event): void {
    if ((target as Element).closest("button:not(.settings *)")) menu.hidePopover();
  }

  const newRun = $derived.by(() => {
    const item = newRunItem();
    return item && { ...item, detail: t("This run has seed {seed}. Start one with other stores, another seed or other options", { seed: onScreen.config!.seed }) };
  });
  const share = $derived(shareItem());

  const badges = $derived(contributions.allWith("badge"));
  const hasRunBadges = $derived((onScreen.config?.bugs.length ?? 0) > 0 || onScreen.checkResults.assumptionsViolated.length > 0 || shownViolation.violations.length > 0);
  /** On a phone, badges take the room of Share, and a class also that of New run. */
  const hasRoomForShare = $derived(!isSmallScreen() || (badges.length === 0 && !hasRunBadges));
  const hasRoomForNewRun = $derived(!isSmallScreen() || !contributions.of("follows"));
</script>

{#snippet uses()}
  {#if !contributions.activity.holds}<ModeSwitch />{/if}
  {@render children()}
{/snippet}

{#snippet search()}
  <button class="btn search" type="button" title={t("Search for an action, a panel, a scene or a lesson")} aria-keyshortcuts="/" onclick={() => (dialogs.search = true)}>
    <Search aria-hidden="true" />{t("Search")}
  </button>
{/snippet}

{#snippet action(item: MenuItem | false)}
  {#if item}<button class="btn" type="button" title={item.detail || undefined} disabled={item.refusal !== ""} onclick={item.run}>{item.name}</button>{/if}
{/snippet}

<header class={{ bare: isBare }} bind:offsetHeight={height}>
  {#if hasPanel && !isSmallScreen()}
    <button class="btn skip" type="button" onclick={() => focusTab(panels.tab)}>{t("Skip to the panel")}</button>
  {/if}
  <h1 translate="no">raftplay</h1>
  {#if !isSmallScreen()}{@render uses()}{/if}
  <div class="badges">
    {#each badges as part (part)}<part.badge />{/each}
    <LazyComponent wanted={hasRunBadges} load={() => import("./RunBadges.svelte")} />
  </div>
  {#if !isSmallScreen()}{@render search()}{/if}
  {#if hasRoomForNewRun}{@render action(newRun)}{/if}
  {#if hasRoomForShare}{@render action(share)}{/if}
  <button id="open-menu" class="btn" type="button" popovertarget="page-menu"><MenuIcon aria-hidden="true" /><span>{t("Menu")}</span></button>
  <!-- The clicks are those of the buttons inside, which keys press too. -->
  <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions -->
  <div id="page-menu" popover="auto" bind:this={menu} onclickcapture={closeMenu} onbeforetoggle={() => (wasMenuOpened = true)}>
    {#if isSmallScreen()}
      <div class="button-row">
        {@render uses()}
        {@render search()}
        {#if !hasRoomForNewRun}{@render action(newRun)}{/if}
        {#if !hasRoomForShare}{@render action(share)}{/if}
      </div>
    {/if}
    <LazyComponent wanted={wasMenuOpened} load={() => import("./PageMenu.svelte")} />
  </div>
</header>

<style>
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0.2rem 0.35rem;
    padding: 0.3rem 0.5rem 0.3rem 0.9rem;
    border-bottom: 1px solid var(--line);
    background: var(--panel);
  }

  h1 {
    margin: 0;
    font-size: 1.17rem;
    font-weight: 650;
    letter-spacing: -0.01em;
    white-space: nowrap;
  }

  .skip {
    position: absolute;
    z-index: 1;
  }

  .skip:not(:focus) {
    clip-path: inset(50%);
  }

  /* Its size does not depend on the badges, so that none of them moves a button. */
  .badges {
    display: flex;
    flex: 1 1 9rem;
    align-items: center;
    gap: 0.3rem;
    min-width: 0;
    overflow: auto hidden;
    scrollbar-width: thin;

    > :global(.btn) {
      flex: none;
      padding-inline: 0.5rem;
    }

    > :global(*) {
      outline-offset: -2px;
    }
  }

  #page-menu:popover-open {
    inset: calc(var(--top-bar-height) + 0.2rem) 0.5rem auto auto;
    max-width: calc(100vw - 1rem);
    display: grid;
    gap: 0.35rem;
    max-height: calc(100dvh - var(--top-bar-height) - 0.7rem);
    padding: 0.5rem;
    border-radius: 0.7rem;
  }

  /* The bar itself is never hidden, because a badge may have an open dialog. */
  .bare {
    > :global(:not(.badges)) {
      display: none !important;
    }

    &:not(:has(.badges :global(.chip))) {
      padding: 0;
      border: 0;
    }
  }

  .button-row {
    gap: 0.3rem;

    > :global(.modes) {
      flex-basis: 100%;
    }

    > :global(.btn) {
      flex: 1;
    }
  }

  @media (max-width: 640px) {
    header {
      flex-wrap: nowrap;
      padding: 0.1rem 0.25rem 0.1rem 0.5rem;
    }

    header > .btn {
      flex: none;
    }

    h1:has(~ .badges :global(.chip)),
    h1:has(~ .badges :global(.chip)) ~ #open-menu span {
      position: absolute;
      clip-path: inset(50%);
    }

    #page-menu:popover-open {
      width: 100%;
    }
  }
</style>
