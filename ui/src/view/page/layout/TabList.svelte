<!-- The tabs of the panel. On a phone they are at the bottom, and the logs are one of them. -->
<script lang="ts">
  import { t, tc, tn } from "../../../i18n";
  import { countAllClients } from "../../../model/actions/workloadSettings";
  import { activeFaults } from "../../playground/cluster/faults.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { focusTab } from "../../session/focusTab";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { preferences, type Tab } from "../../session/preferences.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";

  type Item = Tab | "logs";

  const { history, ownsRun } = $derived(contributions.activity);
  const names: Record<Item, string> = $derived({
    logs: tc("of Raft", "Logs"),
    explanation: history?.isReplay ? tc("noun", "Replay") : tc("about logs", "Answer"),
    events: history ? t("History") : t("Events"),
    details: t("Details"),
    rules: t("Rules"),
    messages: t("Messages"),
    clients: t("Clients"),
    faults: t("Faults"),
    regions: t("Regions"),
    metrics: t("Metrics"),
    find: t("Find"),
  });
  const items: readonly Item[] = $derived(arrangement.hasSheets ? ["logs", ...panels.tabs] : panels.tabs);
  const selected = $derived.by(() => {
    if (arrangement.showsPanel) return panels.tab;
    return arrangement.showsLogs ? "logs" : undefined;
  });

  const clients = $derived(countAllClients(onScreen.config?.workloads ?? []));
  const faults = $derived(activeFaults.list.length);
  const regions = $derived(onScreen.regions.length > 1 ? onScreen.regions.length : 0);
  const counts: Partial<Record<Item, { count: number; words: string }>> = $derived({
    clients: { count: clients, words: tn(clients, "{count} running", "{count} running") },
    faults: { count: faults, words: tn(faults, "{count} active fault", "{count} active faults") },
    regions: { count: regions, words: tn(regions, "{count} region", "{count} regions") },
  });

  function choose(item: Item): void {
    if (item === "logs") return arrangement.toggleLogs();
    const closes = arrangement.hasSheets && item === selected && !panels.reference;
    if (closes) return panels.showStage();
    panels.show(item);
    if (ownsRun && item !== "find") preferences.setTab(item);
  }

  function onkeydown(event: KeyboardEvent, at: number): void {
    const to = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: -1 }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    const item = items.at(to % items.length)!;
    if (item !== selected) choose(item);
    focusTab(item);
  }
</script>

<div role="tablist" aria-label={t("Panel")}>
  {#each items as item, at (item)}
    {const { count, words } = $derived(counts[item] ?? { count: 0, words: "" })}
    {const controlled = $derived(item === "logs" ? "logs-pane" : "tab-content")}
    <button
      class="tab"
      id="tab-{item}"
      type="button"
      role="tab"
      title={count > 0 ? words : undefined}
      aria-selected={item === selected}
      aria-controls={item === selected ? controlled : undefined}
      tabindex={item === (selected ?? panels.tab) ? 0 : -1}
      onclick={() => choose(item)}
      onkeydown={(event) => onkeydown(event, at)}
    >
      {names[item]}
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

  /* Eight tabs fit into a row of a phone. More have two even rows. */
  @media (max-width: 480px) {
    button {
      max-width: none;
      min-height: 36px;
      padding-inline: 1px;
      font-size: 12px;
      letter-spacing: -0.03em;
    }

    div:has(> :nth-child(9)) > .tab {
      flex-basis: 20%;
    }
  }

  /* A transparent border would be drawn, too. */
  @media (forced-colors: active) {
    [aria-selected="false"] {
      border-bottom-color: Canvas;
    }
  }
</style>
