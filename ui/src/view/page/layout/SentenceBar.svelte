<!-- The line above the stage. Its height is fixed, so a long sentence gets a smaller font. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { flushSync } from "svelte";
  import { t } from "../../../i18n";
  import { activeFaults } from "../../playground/cluster/faults.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { focusTab } from "../../session/focusTab";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { stepping } from "../../session/stepping.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";

  const Headline = $derived(stepping.replacesHeadline ? undefined : contributions.of("headline"));
  /** Above two stages, it would not be clear which one a remedy is for. */
  const showsOneStage = $derived(!arrangement.isStageCovered && !contributions.of("beside"));
  const hasRemedies = $derived(showsOneStage && activeFaults.list.length > 0 && panels.tabs.includes("faults"));

  /** The button disappears, so the focus goes to the menu that opens the panels. */
  function closeSheet(): void {
    flushSync(() => panels.showStage());
    focusTab(panels.tab);
  }
</script>

<div class="sentence-bar">
  <!-- It can be scrolled with the keyboard. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="sentence" role="group" aria-label={t("What is happening")} tabindex="0">
    <Headline />
    <LazyComponent wanted={!Headline} load={() => import("./StageSentence.svelte")} />
  </div>
  <div class="remedies">
    <LazyComponent wanted={hasRemedies} load={() => import("../../playground/cluster/Remedies.svelte")} />
  </div>
  <div class="links">
    {#if arrangement.hasSheets && panels.sheet}
      <button class="btn" type="button" onclick={closeSheet}>
        <X aria-hidden="true" />{t("Close")}
      </button>
    {:else}
      <!-- A phone has it in its menu, unless the page is embedded. -->
      {#if !arrangement.hasSheets || !arrangement.hasTopBar}
        <button
          class="quiet"
          type="button"
          aria-expanded={arrangement.reference === "legend"}
          onclick={() => arrangement.toggleReference("legend")}
        >
          {t("Legend")}
        </button>
      {/if}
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

  .remedies {
    display: flex;
    align-items: center;
    gap: 0.3rem;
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
