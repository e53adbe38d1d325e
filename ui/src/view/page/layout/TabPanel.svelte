<!-- The panel for everything but the stage and the logs. Only the selected tab exists. -->
<script lang="ts">
  import ChevronDown from "@lucide/svelte/icons/chevron-down";
  import ChevronUp from "@lucide/svelte/icons/chevron-up";
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { contributions } from "../../session/contributions.svelte";
  import { focusTab } from "../../session/focusTab";
  import { panels } from "../../session/panels.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import PaneButtons from "./PaneButtons.svelte";
  import TabList from "./TabList.svelte";

  const { explanation: Explanation, metrics, history } = $derived(contributions.activity);
  const tab = $derived(arrangement.showsPanel ? panels.tab : undefined);
  /** An answer about logs stays, because it chooses the election that the timeline shows. */
  const hasAnswer = $derived(panels.tabs.includes("explanation") && !history?.isReplay);
  let content = $state<HTMLElement>();

  // The focus must not vanish with a tab's content.
  let hadFocus = false;
  $effect.pre(() => {
    void [tab, panels.reference];
    hadFocus = untrack(() => content?.parentElement?.contains(document.activeElement) ?? false);
  });
  $effect(() => {
    void [tab, panels.reference];
    if (content) content.scrollTop = 0;
    if (!hadFocus || document.activeElement !== document.body) return;
    focusTab(panels.tab, { preventScroll: true });
  });
</script>

<aside class={["tab-panel", { folded: panels.isFolded }]} aria-label={t("Panel")}>
  {#if arrangement.showsPanel}
    <div class="tabs" bind:offsetHeight={arrangement.tabsHeight}>
      <TabList />
      <PaneButtons pane="panel" label={t("Enlarge the panel")} />
      {#if panels.canFold && !arrangement.hasSheets}
        <button class="quiet" type="button" aria-label={t("Close the panel")} title={t("Close the panel")} onclick={() => panels.fold()}>
          <ChevronDown aria-hidden="true" />
        </button>
      {/if}
    </div>
  {:else if !arrangement.hasSheets}
    <button id="open-panel" class="quiet opener" type="button" onclick={() => panels.open("events")}>
      <ChevronUp aria-hidden="true" />{t("Events, details, rules, code and more")}
    </button>
  {/if}
  <div
    id="tab-content"
    class="tab-content"
    role="tabpanel"
    aria-labelledby={tab && `tab-${tab}`}
    tabindex="0"
    hidden={!tab}
    bind:this={content}
  >
    {#if tab === "explanation" || hasAnswer}
      <div class={["column", { behind: tab !== "explanation" }]}><Explanation /></div>
    {/if}
    <LazyComponent wanted={tab === "events"} load={() => import("../../playground/inspector/EventList.svelte")} />
    <LazyComponent wanted={tab === "details"} load={() => import("./DetailsTab.svelte")} />
    <LazyComponent onlyWhenWanted wanted={tab === "rules"} load={() => import("../../playground/rules/RulesPanel.svelte")} />
    <LazyComponent onlyWhenWanted wanted={tab === "code"} load={() => import("../../playground/code/CodeTab.svelte")} />
    <LazyComponent wanted={tab === "messages"} load={() => import("../../playground/timeline/MessagesTab.svelte")} />
    <LazyComponent wanted={tab === "clients"} load={() => import("../../playground/clients/ClientsTab.svelte")} />
    <LazyComponent wanted={tab === "faults"} load={() => import("../../playground/cluster/FaultsTab.svelte")} />
    <LazyComponent wanted={tab === "regions"} load={() => import("./RegionsTab.svelte")} />
    {#if metrics}<LazyComponent wanted={tab === "metrics"} load={metrics} />{/if}
    <LazyComponent onlyWhenWanted wanted={tab === "find"} load={() => import("../../playground/find/FindTab.svelte")} />
  </div>
</aside>

<style>
  aside {
    display: flex;
    flex-direction: column;
    background: var(--panel);
  }

  .opener {
    justify-content: start;
    min-height: 2.7rem;
    padding-inline: 0.7rem;
    border-top: 1px solid var(--line);
    border-radius: 0;
    color: var(--text);
    font-weight: 600;
  }

  .tabs {
    display: flex;
    align-items: center;
    padding-inline: 0.3rem;
    border-block: 1px solid var(--line);
    background: var(--panel);
  }

  :global(.sheets) .tabs {
    padding: 0;
    border-bottom: 0;
  }

  .behind {
    display: none;
  }

  .tab-content {
    flex: 1;
    padding: 0.5rem 1rem;
    overflow: hidden auto;
    background: var(--panel);
    outline-offset: -2px;
    /* When something changes here, the browser neither lays out nor paints the rest again. */
    contain: strict;
    /* Tabs have their heights in cqh, because WebKit does not always resolve a percentage here. */
    container: tab / size;
  }
</style>
