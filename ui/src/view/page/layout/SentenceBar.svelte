<!-- The line above the stage. Its height is fixed, so a long sentence gets a smaller font. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { t } from "../../../i18n";
  import { contributions } from "../../session/contributions.svelte";
  import { focusTab } from "../../session/focusTab";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { stepping } from "../../session/stepping.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";

  const Headline = $derived(stepping.replacesHeadline ? undefined : contributions.of("headline"));

  /** The button disappears, so the focus goes to the tab that was open. */
  function closeSheet(): void {
    focusTab(arrangement.showsLogs ? "logs" : panels.tab);
    panels.showStage();
  }
</script>

<div class="sentence-bar">
  <!-- It can be scrolled with the keyboard. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="sentence" role="group" aria-label={t("What is happening")} tabindex="0">
    <Headline />
    <LazyComponent wanted={!Headline} load={() => import("./StageSentence.svelte")} />
  </div>
  <div class="links">
    {#if arrangement.isStageCovered}
      <button class="btn" type="button" onclick={closeSheet}>
        <X aria-hidden="true" />{t("Close")}
      </button>
    {:else}
      <button
        class="quiet"
        type="button"
        aria-expanded={arrangement.reference === "legend"}
        onclick={() => arrangement.toggleReference("legend")}
      >
        {t("Legend")}
      </button>
      {#if onScreen.regions.length > 1}
        <span class="muted">{t("Region {region}", { region: onScreen.regionId })}</span>
      {/if}
    {/if}
  </div>
</div>

<style>
  .sentence-bar {
    display: flex;
    flex: none;
    gap: 0.3rem;
    height: var(--sentence-height);
    padding: 0 0.4rem 0 0.9rem;
    contain: strict;
  }

  .sentence {
    display: grid;
    flex: 1;
    align-content: safe center;
    overflow: hidden auto;
    line-height: 1.2;
    overflow-wrap: anywhere;
    outline-offset: -2px;
  }

  .links {
    display: grid;
    place-content: start end;
    justify-items: end;
    padding-top: 0.1rem;
  }

  .btn {
    gap: 0.1rem;
    margin-top: 0.4rem;
    padding-inline: 0.3rem;
  }

  span {
    padding-right: 0.4rem;
    font-size: 0.925rem;
    line-height: 1;
  }
</style>
