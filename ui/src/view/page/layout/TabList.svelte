<!-- The tabs of the panel. On a phone they are below it, while it is open. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { countAllClients } from "../../../model/actions/workloadSettings";
  import { activeFaults } from "../../playground/cluster/faults.svelte";
  import { focusTab } from "../../session/focusTab";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import type { Tab } from "../../session/preferences.svelte";
  import { tabName } from "../actions/tabName";

  const clients = $derived(countAllClients(onScreen.config?.workloads ?? []));
  const faults = $derived(activeFaults.list.length);
  const regions = $derived(onScreen.regions.length > 1 ? onScreen.regions.length : 0);
  const counts: Partial<Record<Tab, { count: number; words: string }>> = $derived({
    clients: { count: clients, words: tn(clients, "{count} running", "{count} running") },
    faults: { count: faults, words: tn(faults, "{count} active fault", "{count} active faults") },
    regions: { count: regions, words: tn(regions, "{count} region", "{count} regions") },
  });

  function onkeydown(event: KeyboardEvent, at: number): void {
    const to = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: -1 }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    const item = panels.tabs.at(to % panels.tabs.length)!;
    panels.open(item);
    focusTab(item);
  }
</script>

<div role="tablist" aria-label={t("Panel")}>
  {#each panels.tabs as item, at (item)}
    {const { count, words } = $derived(counts[item] ?? { count: 0, words: "" })}
    {const isSelected = $derived(item === panels.tab)}
    <button
      class="tab"
      id="tab-{item}"
      type="button"
      role="tab"
      title={count > 0 ? words : undefined}
      aria-selected={isSelected}
      aria-controls={isSelected ? "tab-content" : undefined}
      tabindex={isSelected ? 0 : -1}
      onclick={() => panels.open(item)}
      onkeydown={(event) => onkeydown(event, at)}
    >
      {tabName(item)}
      {#if count > 0}<span class={{ faults: item === "faults" }} aria-hidden="true">{count}</span>{/if}
    </button>
  {/each}
</div>

<style>
  div {
    display: flex;
    flex: 1;
    flex-wrap: wrap;
  }

  button {
    position: relative;
    flex: auto;
    max-width: 8rem;
    min-height: 2.7rem;
    padding: 0.55rem 0.18rem 0;
    border-bottom: 2px solid transparent;
    color: var(--muted);
    font-size: 0.925rem;
    white-space: nowrap;
    outline-offset: -2px;
  }

  button:hover,
  [aria-selected="true"] {
    color: var(--text);
  }

  [aria-selected="true"] {
    border-bottom-color: var(--focus);
  }

  /* It takes no room, so that no tab moves when it appears. */
  span {
    position: absolute;
    top: 1px;
    right: 0;
    min-width: 1.15rem;
    padding-inline: 0.25rem;
    border-radius: 1rem;
    background: var(--muted);
    color: var(--panel);
    line-height: 1.1;
  }

  .faults {
    background: var(--bad);
  }

  /* Eight tabs fit into a row of a phone. */
  @media (max-width: 480px) {
    button {
      max-width: none;
      min-height: 36px;
      padding-inline: 1px;
      font-size: 12px;
      letter-spacing: -0.03em;
    }

    div {
      flex-wrap: nowrap;
      overflow: auto hidden;
    }
  }

  /* A transparent border would be drawn, too. */
  @media (forced-colors: active) {
    [aria-selected="false"] {
      border-bottom-color: Canvas;
    }
  }
</style>
