<!-- The tabs below the stage: the logs, messages between stores, client operations, and metrics of a live cluster. -->
<script lang="ts">
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import { untrack, type Snippet } from "svelte";
  import { t, tc, tn } from "../../i18n";
  import { countAllClients } from "../../model/actions/workloadSettings";
  import { mergeOperations } from "../../model/history/knownOperations";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { historyCheck } from "../checks/historyCheck.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { preferences, type TimelineTab } from "../session/preferences.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";
  import { besideStage, showChart } from "./activeTab.svelte";
  import { isChartOpen, shownChart } from "./chart/isChartOpen";
  import { timelineWindow } from "./chart/timeWindow.svelte";
  import { messagesView } from "./messagesView.svelte";

  /** logs: the table of logs, for its tab. */
  const { logs }: { logs: Snippet } = $props();

  const drawMillis = 250;
  /** About two pixels. */
  const visiblePart = 0.002;

  const tabs = $derived.by((): readonly { readonly tab: TimelineTab; readonly name: string }[] => [
    // A lesson has the logs directly below the stage.
    ...(contributions.activity.guided ? [] : [{ tab: "logs", name: tc("of Raft", "Logs") } as const]),
    { tab: "messages", name: t("Messages") },
    ...(contributions.activity.test === "lab" ? [] : [{ tab: "clients", name: t("Clients") } as const]),
    ...(contributions.activity.metrics ? [{ tab: "metrics", name: t("Metrics") } as const] : []),
  ]);
  const shown = $derived(tabs.some((t) => t.tab === shownChart()) ? shownChart() : "messages");

  const open = $derived(isChartOpen());
  const beside = $derived(besideStage());
  const showsExchange = $derived(shown === "messages" && !messagesView.isTimeline);
  const offersChecks = $derived(contributions.activity.guided || preferences.panels.more || (open && shown === "clients"));

  // During playback, the charts are drawn again when the playhead has moved visibly, and otherwise a few times a second.
  let drawn = { nowMicros: -Infinity, cluster: onScreen.cluster, history: onScreen.history, run: onScreen.run };
  let drawnMillis = 0;
  let drawnBranch = "";
  const branch = $derived(`${onScreen.runsBegun}/${onScreen.status?.branchId ?? 0}`);
  const content = $derived.by(() => {
    const { nowMicros, cluster, history, run } = onScreen;
    const millis = performance.now();
    const moved = !showsExchange && Math.abs(nowMicros - drawn.nowMicros) > timelineWindow.span * visiblePart;
    if (onScreen.playing && !moved && branch === drawnBranch && millis - drawnMillis < drawMillis) return drawn;
    drawnBranch = branch;
    drawnMillis = millis;
    return (drawn = { nowMicros, cluster, history, run });
  });

  $effect.pre(() => {
    void onScreen.runNumber;
    untrack(() => timelineWindow.reset());
  });
  $effect.pre(() => {
    const { nowMicros, run } = content;
    void timelineWindow.span;
    untrack(() => timelineWindow.onTimeChange(nowMicros, run.events?.summary.endMicros ?? nowMicros, preferences.reducedMotion));
  });
  $effect(() => () => timelineWindow.stopAnimation());

  // A check's result applies to one branch of one run.
  $effect(() => {
    void branch;
    return () => historyCheck.clear();
  });

  const id = $props.id();
  const operations = $derived(mergeOperations(content.run.events?.summary.operations ?? content.history.operations, historyCheck.operations));
  const clients = $derived(countAllClients(onScreen.config?.workloads ?? []));
  const running = $derived(onScreen.condition.kind === "running");
  const notRunning = $derived(t("Not now: the simulation is not running"));

  function checkHistory(): void {
    showChart("clients");
    void historyCheck.run();
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== "ArrowRight" && event.key !== "ArrowLeft") return;
    event.preventDefault();
    event.stopPropagation();
    const at = tabs.findIndex((t) => t.tab === shown);
    const to = tabs[(at + (event.key === "ArrowRight" ? 1 : tabs.length - 1)) % tabs.length];
    showChart(to.tab);
    document.getElementById(`${id}-${to.tab}`)?.focus();
  }
</script>

<div class="panel" class:narrow={beside === "timeline"} class:with-verdict={shown === "clients" && historyCheck.state.kind !== "none"} class:tall={shown === "metrics"}>
  <div class="head" class:open>
    {#if !contributions.activity.guided}
      <button class="fold" type="button" aria-label={t("Charts")} aria-expanded={open} onclick={() => (open ? preferences.setPanel("charts", false) : showChart(shown))}><ChevronRight aria-hidden="true" /></button>
    {/if}
    <div class="tabs" role="tablist" aria-label={t("Charts")}>
      {#each tabs as { tab, name } (tab)}
        <button
          id="{id}-{tab}"
          type="button"
          role="tab"
          aria-selected={open && shown === tab}
          aria-controls="{id}-chart"
          tabindex={shown === tab ? 0 : -1}
          onclick={() => showChart(tab)}
          {onkeydown}
        >
          {name}{#if tab === "clients" && clients > 0}<span class="count">{tn(clients, "{count} running", "{count} running")}</span>{/if}
        </button>
      {/each}
    </div>
    {#if open && shown === "messages"}
      <button class="action" type="button" onclick={() => messagesView.choose(showsExchange)}>{showsExchange ? t("Show timeline") : t("Show diagram")}</button>
    {:else if open && shown === "clients"}
      <div class="legend">
        <LazyComponent wanted load={() => import("./operations/OperationsLegend.svelte")} />
      </div>
    {/if}
    {#if offersChecks && !onScreen.lacks(Capability.GET_HISTORY)}<button
      class="action"
      type="button"
      aria-disabled={!running || historyCheck.state.kind === "working"}
      title={running ? t("Checks whether the client operations are linearizable") : notRunning}
      onclick={() => running && historyCheck.state.kind !== "working" && checkHistory()}>{t("Check linearizability")}</button
    >{/if}
    {#if offersChecks && !onScreen.lacks(Capability.CHECK_RECOVERY)}<button
      class="action"
      type="button"
      aria-disabled={!running}
      title={running ? t("Checks, in a copy of the run, whether every region becomes available again, and what has to be repaired") : notRunning}
      onclick={() => running && (dialogs.recovery = true)}>{t("Will it recover?")}</button
    >{/if}
  </div>
  <div class="chart" class:grows={shown === "logs" || showsExchange} class:own-logs={shown === "logs" && contributions.activity.ownsRun} id="{id}-chart" role="tabpanel" aria-labelledby="{id}-{shown}" hidden={!open || beside === "logs"}>
    {#if showsExchange}
      <LazyComponent wanted={open} load={() => import("./exchange/ExchangeDiagram.svelte")}>
        {#snippet children(ExchangeDiagram)}<ExchangeDiagram history={content.history} run={content.run} cluster={content.cluster} />{/snippet}
      </LazyComponent>
    {:else if shown === "messages"}
      <LazyComponent wanted={open} load={() => import("./messages/MessageDiagram.svelte")}>
        {#snippet children(MessageDiagram)}<MessageDiagram {...content} />{/snippet}
      </LazyComponent>
    {:else if !open}
      <!-- The charts of clients and metrics take time to draw. -->
    {:else if shown === "logs"}
      {#if beside !== "logs"}{@render logs()}{/if}
    {:else if shown === "metrics" && contributions.activity.metrics}
      <LazyComponent wanted load={contributions.activity.metrics} />
    {:else}
      <div class="operations">
        <LazyComponent wanted load={() => import("./operations/OperationsChart.svelte")}>
          {#snippet children(OperationsChart)}
            <OperationsChart {operations} {clients} nowMicros={content.nowMicros} knownMicros={Math.max(content.run.events?.summary.endMicros ?? 0, content.nowMicros)} />
          {/snippet}
        </LazyComponent>
      </div>
      {#if historyCheck.state.kind !== "none"}
        <LazyComponent wanted load={() => import("../checks/VerdictPanel.svelte")} />
      {/if}
    {/if}
  </div>
</div>

<style>
  .panel {
    display: flex;
    flex-direction: column;
    min-width: 0;
  }

  .head {
    display: flex;
    flex-wrap: wrap;
    gap: 0 0.9rem;
    padding: 0 1rem;
  }

  .head.open {
    border-bottom: 1px solid var(--line);
  }

  .fold {
    margin: 0 -0.9rem 0 -0.5rem;
    padding: 0 0.2rem;
  }

  .fold :global(svg) {
    display: block;
    width: 1rem;
    height: 1rem;
    transition: rotate 150ms;
  }

  .fold[aria-expanded="true"] :global(svg) {
    rotate: 90deg;
  }

  .tabs {
    display: flex;
    flex: 1;
    gap: 0.3rem;
  }

  button {
    min-height: 2.1rem;
    padding: 0 0.55rem;
    color: var(--muted);
    white-space: nowrap;
  }

  .tabs button {
    border-bottom: 2px solid transparent;
  }

  .tabs [aria-selected="true"] {
    border-bottom-color: var(--focus);
    color: var(--text);
  }

  button:hover {
    color: var(--text);
  }

  .count {
    margin-left: 0.5rem;
    color: var(--follower);
    font-size: 0.925rem;
  }

  .action {
    color: var(--link);
  }

  .action[aria-disabled="true"] {
    color: var(--faint);
    cursor: default;
  }

  button:focus-visible {
    outline-offset: -2px;
  }

  .chart:not([hidden]) {
    display: flex;
    height: clamp(140px, 19dvh, 260px);
    min-width: 0;
  }

  .chart.grows:not([hidden]) {
    display: block;
    height: auto;
    min-height: clamp(140px, 19dvh, 260px);
  }

  /* The rows of five stores fit, so the stage keeps its size when a run opens. */
  .chart.own-logs:not([hidden]) {
    min-height: clamp(13rem, 19dvh, 260px);
  }

  .operations {
    flex: 1;
    min-width: 0;
  }

  .legend {
    display: flex;
    align-items: center;
  }

  .narrow .legend,
  .narrow.with-verdict .operations {
    display: none;
  }

  /* Beside the stage, the charts of metrics are stacked. */
  .narrow.tall .chart:not([hidden]) {
    height: 24dvh;

    :global(.metrics) {
      display: grid;
      grid-auto-rows: 8.5rem;
      overflow-y: auto;
    }
  }

  .narrow.with-verdict .chart > :global(*) {
    flex: 1;
  }

  /* There is no room for both; an operation's details have the same information. */
  @media (min-width: 861px) and (max-width: 1180px) {
    .legend {
      display: none;
    }
  }

  @media (max-width: 860px) {
    .panel {
      background: var(--panel);
      border-top: 1px solid var(--line);
    }

    .head {
      padding: 0 0.5rem;
      gap: 0 0.2rem;
    }

    .fold {
      margin: 0;
    }

    .tabs {
      flex-basis: calc(100% - 4rem);
    }

    .legend {
      flex-basis: 100%;
      order: 1;
      padding: 0.3rem 0.5rem;
    }

    .with-verdict .chart {
      flex-direction: column;
      height: auto;
    }

    /* The charts are stacked. */
    .tall .chart {
      height: auto;
      min-height: 200px;
    }

    .with-verdict .operations {
      flex: none;
      height: 200px;
    }
  }
</style>
