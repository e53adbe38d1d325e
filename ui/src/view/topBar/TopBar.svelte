<script lang="ts">
  import Moon from "@lucide/svelte/icons/moon";
  import Sun from "@lucide/svelte/icons/sun";
  import type { Snippet } from "svelte";
  import { t, tc } from "../../i18n";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { shownViolation } from "../checks/shownViolation.svelte";
  import { presenting } from "../navigation/presenting.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { preferences, type TextSize } from "../session/preferences.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { extensions } from "../session/extensions";
  import { onScreen } from "../session/onScreen.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";
  import LanguageMenu from "./LanguageMenu.svelte";
  import ModeSwitch from "./ModeSwitch.svelte";

  const { children }: { children: Snippet } = $props();

  const sizes: readonly TextSize[] = ["normal", "larger", "largest"];
  const sizeLabels: Record<TextSize, string> = { normal: "A", larger: "A+", largest: "A++" };
  const sizeNames: Record<TextSize, string> = $derived({ normal: t("Text size: normal"), larger: t("Text size: larger"), largest: t("Text size: largest") });
  const seed = $derived(onScreen.config?.seed);

  /** Whether there are any badges to show. */
  const hasBadges = $derived((onScreen.config?.bugs.length ?? 0) > 0 || onScreen.checkResults.assumptionsViolated.length > 0 || shownViolation.violations.length > 0);

  function nextSize(): void {
    preferences.setTextSize(sizes[(sizes.indexOf(preferences.textSize) + 1) % sizes.length]);
  }
</script>

<header>
  <h1 translate="no">raftplay</h1>
  {#if !contributions.activity.holds}<ModeSwitch />{/if}
  <div class="special">
    <LazyComponent wanted={hasBadges || onScreen.isOlderRevision} load={() => import("./RunBadges.svelte")} />
  </div>
  {#if seed !== undefined && contributions.activity.ownsRun}
    <button class="btn scenes" type="button" title={t("Open a run just before something interesting happens")} disabled={!onScreen.can(Capability.RESET)} onclick={() => (dialogs.scenes = !extensions.isHeld())}>{t("Scenes")}</button>
    <button class="btn" type="button" title={t("This run has seed {seed}. Start one with other stores, another seed or other options", { seed })} disabled={!onScreen.can(Capability.RESET)} onclick={() => (dialogs.run = !extensions.isHeld())}>{t("New run")}</button>
  {/if}
  {#if onScreen.capabilities.size > 0 && !contributions.activity.guided && !onScreen.isInferred}
    <button class="btn" type="button" onclick={() => (dialogs.share = true)}>{onScreen.capabilities.has(Capability.EXPORT_RUN) ? t("Share") : t("Export")}</button>
  {/if}
  {#if presenting.isPossible && !contributions.activity.holds && !contributions.of("follows")}
    <button id="present" class="btn" type="button" title={t("One large picture for a projector (F)")} onclick={() => presenting.enter()}>{tc("verb", "Present")}</button>
  {/if}
  {@render children()}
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
  <button class="btn icon" type="button" aria-label={t("Keyboard shortcuts and help")} title={t("Keyboard shortcuts and help (?)")} onclick={() => (dialogs.keys = true)}>?</button>
</header>

<style>
  header {
    display: flex;
    align-items: center;
    gap: 0.6rem;
    min-height: 44px;
    padding: 0.35rem 1rem;
    border-bottom: 1px solid var(--line);
    background: var(--panel);
  }

  h1 {
    margin: 0;
    font-size: 1.17rem;
    font-weight: 650;
    letter-spacing: -0.01em;
  }

  .special {
    display: flex;
    flex: 1;
    flex-wrap: wrap;
    gap: 0.4rem;
    min-width: 0;
  }

  header > :global(*) {
    flex-shrink: 0;
  }

  /* With large text, the buttons move closer together, and then to another row. */
  :global(:is([data-text="larger"], [data-text="largest"])) header {
    flex-wrap: wrap;
    gap: 0.25rem;
    padding-inline: 0.5rem;

    .special {
      min-width: auto;
    }
  }

  @media (max-width: 640px) {
    header {
      padding-inline: 0.5rem;
      gap: 0.25rem;
    }

    header > .btn {
      padding-inline: 0.4rem;
    }

    h1 {
      flex: 1;
      white-space: nowrap;
    }

    /* A row of its own, if there are badges. */
    .special {
      flex: 0 0 100%;
      order: 2;
    }

    .special:empty {
      display: none;
    }

    /* The dialog for a new run leads to the scenes, too, and nobody presents from a phone. */
    .scenes,
    #present {
      display: none;
    }
  }
</style>
