<script lang="ts">
  import MenuIcon from "@lucide/svelte/icons/menu";
  import Moon from "@lucide/svelte/icons/moon";
  import Search from "@lucide/svelte/icons/search";
  import Sun from "@lucide/svelte/icons/sun";
  import type { Snippet } from "svelte";
  import { MediaQuery } from "svelte/reactivity";
  import { t, tc } from "../../../i18n";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { shownViolation } from "../../playground/checks/shownViolation.svelte";
  import { presenting } from "../../session/navigation/presenting.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { focusTab } from "../../session/focusTab";
  import { panels } from "../../session/panels.svelte";
  import { preferences, type TextSize } from "../../session/preferences.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { extensions } from "../../session/extensions";
  import { onScreen } from "../../session/onScreen.svelte";
  import { reportMissingPart } from "../../session/shell/controls.svelte";
  import { isSmallScreen } from "../../widgets/smallScreen";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import LanguageMenu from "./LanguageMenu.svelte";
  import ModeSwitch from "./ModeSwitch.svelte";

  interface Props {
    /** It has only the badges, if there are any. */
    isBare: boolean;
    hasPanel: boolean;
    height: number;
    children: Snippet;
  }

  let { isBare, hasPanel, height = $bindable(), children }: Props = $props();

  /** The badges need room, so what is used less often is in a menu. */
  const hasMenu = new MediaQuery("(max-width: 1220px)");
  const isCrowded = $derived(isSmallScreen() && contributions.of("follows") === true);
  let menu: HTMLElement;

  /** It stays open for the settings, which people try one after the other. */
  function closeMenu({ target }: Event): void {
    if (hasMenu.current && !(target as Element).closest(".settings")) menu.hidePopover();
  }

  const sizes: readonly TextSize[] = ["normal", "larger", "largest"];
  const sizeLabels: Record<TextSize, string> = { normal: "A", larger: "A+", largest: "A++" };
  const sizeNames: Record<TextSize, string> = $derived({ normal: t("Text size: normal"), larger: t("Text size: larger"), largest: t("Text size: largest") });
  const seed = $derived(onScreen.config?.seed);

  const canStartRuns = $derived(seed !== undefined && contributions.activity.ownsRun === true);
  /** Whether there are any badges to show. */
  const hasBadges = $derived((onScreen.config?.bugs.length ?? 0) > 0 || onScreen.checkResults.assumptionsViolated.length > 0 || shownViolation.violations.length > 0);

  /** Until the user has made the run their own, only Share offers to make a lesson of it. */
  const hasOwnRun = $derived(Boolean(onScreen.status?.actions || onScreen.config?.givenLogs.length || onScreen.config?.bugs.length));
  const lesson = $derived(contributions.of("follows") ? undefined : contributions.activity.lesson);

  function openEditor(way: "makeLesson" | "editOpenLesson"): void {
    import("../../learning/editor/openEditor").then((part) => part[way](), reportMissingPart);
  }

  function nextSize(): void {
    preferences.setTextSize(sizes[(sizes.indexOf(preferences.textSize) + 1) % sizes.length]);
  }
</script>

{#snippet modes()}{#if !contributions.activity.holds}<ModeSwitch />{/if}{/snippet}

{#snippet newRun()}
  {#if canStartRuns}
    <button class="btn" type="button" title={t("This run has seed {seed}. Start one with other stores, another seed or other options", { seed: seed! })} disabled={!onScreen.can(Capability.RESET)} onclick={() => (dialogs.run = !extensions.isHeld())}>{t("New run")}</button>
  {/if}
{/snippet}

{#snippet makeLesson()}
  {#if canStartRuns && !contributions.of("follows")}
    <button class="btn" type="button" title={t("Turn this run into a lesson, with questions and a task")} disabled={!onScreen.can(Capability.EXPORT_RUN)} onclick={() => openEditor("makeLesson")}>{t("Make a lesson")}</button>
  {/if}
{/snippet}

{#snippet search()}
  {#if canStartRuns && contributions.offersSearch}
    <button class="btn search" type="button" title={t("Search for a run in which something happens")} disabled={!onScreen.can(Capability.RESET)} onclick={() => (dialogs.find = !extensions.isHeld())}>
      <Search aria-hidden="true" /><span>{t("Can this happen?")}</span>
    </button>
  {/if}
{/snippet}

{#snippet forProjector()}
  {#if canStartRuns}
    <button class="btn" type="button" title={t("Open a run just before something interesting happens")} disabled={!onScreen.can(Capability.RESET)} onclick={() => (dialogs.scenes = !extensions.isHeld())}>{t("Scenes")}</button>
  {/if}
  {#if presenting.isPossible && !contributions.activity.holds && !contributions.of("follows")}
    <button id="present" class="btn" type="button" title={t("One large picture for a projector (F)")} onclick={() => presenting.enter()}>{tc("verb", "Present")}</button>
  {/if}
{/snippet}

<header class={{ bare: isBare }} bind:offsetHeight={height}>
  {#if hasPanel}
    <button class="btn skip" type="button" onclick={() => focusTab(panels.tab)}>{t("Skip to the panel")}</button>
  {/if}
  <h1 translate="no">raftplay</h1>
  {#if !isSmallScreen()}{@render modes()}{/if}
  <div class="badges">
    {#each contributions.allWith("badge") as part (part)}<part.badge />{/each}
    <LazyComponent wanted={hasBadges} load={() => import("./RunBadges.svelte")} />
  </div>
  <!-- It comes first, so that no other button moves when it appears. -->
  {#if hasOwnRun && !hasMenu.current}{@render makeLesson()}{/if}
  {#if !isCrowded}{@render newRun()}{/if}
  {#if !isSmallScreen()}{@render forProjector()}{/if}
  {#if hasMenu.current}
    <button class="btn icon" type="button" aria-label={t("Menu")} popovertarget="page-menu"><MenuIcon aria-hidden="true" /></button>
  {/if}
  <!-- The clicks are those of the buttons inside, which keys press too. -->
  <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions -->
  <div id="page-menu" popover={hasMenu.current ? "auto" : undefined} bind:this={menu} onclickcapture={closeMenu}>
    {#if isSmallScreen()}{@render modes()}{@render forProjector()}{/if}
    {#if isCrowded}{@render newRun()}{/if}
    {#if contributions.activity.ownsRun}
      <button class="btn" type="button" title={t("Every run in which you have acted")} onclick={() => (dialogs.yourRuns = true)}>{t("Your runs")}</button>
    {/if}
    {@render search()}
    {#if hasMenu.current}{@render makeLesson()}{/if}
    {#if lesson === "played"}
      <button class="btn" type="button" title={t("Open this lesson in the editor. The original stays as it is")} onclick={() => openEditor("editOpenLesson")}>{t("Edit the lesson")}</button>
    {/if}
    {#if lesson}
      <button class="btn" type="button" onclick={() => (dialogs.shareLesson = true)}>{t("Share")}</button>
    {:else if onScreen.capabilities.size > 0 && !contributions.activity.guided && !onScreen.isInferred}
      <button class="btn" type="button" onclick={() => (dialogs.share = true)}>{onScreen.capabilities.has(Capability.EXPORT_RUN) ? t("Share") : t("Export")}</button>
    {/if}
    {@render children()}
    <div class="settings">
      <LanguageMenu />
      <button class="btn icon" type="button" aria-label={sizeNames[preferences.textSize]} title={t("Change the text size")} onclick={nextSize}>{sizeLabels[preferences.textSize]}</button>
      <button
        class="btn icon"
        type="button"
        title={preferences.theme === "dark" ? t("Light theme") : t("Dark theme")}
        aria-label={preferences.theme === "dark" ? t("Light theme") : t("Dark theme")}
        onclick={() => preferences.setTheme(preferences.theme === "dark" ? "light" : "dark")}
      >
        {#if preferences.theme === "dark"}<Sun aria-hidden="true" />{:else}<Moon aria-hidden="true" />{/if}
      </button>
    </div>
    <button class="btn icon" type="button" aria-label={t("Keyboard shortcuts and help")} title={t("Keyboard shortcuts and help (?)")} onclick={() => (dialogs.keys = true)}>?</button>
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

  #page-menu:not([popover]),
  .settings {
    display: flex;
    gap: 0.35rem;
  }

  #page-menu:popover-open {
    inset: 3.7rem 0.5rem auto auto;
    display: grid;
    gap: 0.35rem;
    max-height: calc(100dvh - 4rem);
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

  .search :global(svg) {
    display: none;
  }

  /* The badges need the room. */
  @media (min-width: 1221px) and (max-width: 1359px) {
    .search :global(svg) {
      display: block;
    }

    .search span {
      position: absolute;
      clip-path: inset(50%);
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

    h1:has(~ .badges :global(.chip)) {
      position: absolute;
      clip-path: inset(50%);
    }

    /* Nobody presents from a phone. */
    #present {
      display: none;
    }
  }
</style>
