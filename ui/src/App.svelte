<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { setContext, type ComponentProps } from "svelte";
  import { fromCore, t, tc } from "./i18n";
  import type { Action } from "./model/actions/builders";
  import { storeName } from "./model/describe";
  import { toSentence } from "./model/format";
  import { messagesOfRegion } from "./model/regions";
  import { violatingStores, shownViolation } from "./view/checks/shownViolation.svelte";
  import CommandPanel from "./view/clients/CommandPanel.svelte";
  import ClusterPanels from "./view/cluster/ClusterPanels.svelte";
  import StoreList from "./view/cluster/StoreList.svelte";
  import EventList from "./view/inspector/EventList.svelte";
  import { address } from "./view/navigation/address";
  import { presenting } from "./view/navigation/presenting.svelte";
  import { router } from "./view/navigation/router.svelte";
  import { announcer } from "./view/session/announcer.svelte";
  import { dialogs } from "./view/session/dialogs.svelte";
  import { preferences } from "./view/session/preferences.svelte";
  import { reference } from "./view/session/reference.svelte";
  import { commands } from "./view/session/commands";
  import { contributions } from "./view/session/contributions.svelte";
  import { onScreen } from "./view/session/onScreen.svelte";
  import { sharedSelection } from "./view/session/sharedSelection.svelte";
  import { choose, closeDetails, controls, ondrop, onkeydown, onpaste, reportMissingPart, selectOnStage } from "./view/shell/controls.svelte";
  import CoreProgress from "./view/stageArea/CoreProgress.svelte";
  import NoticeBar from "./view/shell/NoticeBar.svelte";
  import TopBar from "./view/topBar/TopBar.svelte";
  import RegionBar from "./view/stageArea/RegionBar.svelte";
  import Stage from "./view/stage/Stage.svelte";
  import { besideStage } from "./view/timeline/activeTab.svelte";
  import { isMapBeside } from "./view/timeline/chart/isChartOpen";
  import PlaybackControls from "./view/timeline/PlaybackControls.svelte";
  import TimelinePanel from "./view/timeline/TimelinePanel.svelte";
  import LazyComponent, { loadingKey, type Loading } from "./view/widgets/LazyComponent.svelte";
  import Panel from "./view/shell/Panel.svelte";

  setContext<Loading>(loadingKey, { mayPreload: () => onScreen.condition.kind === "running", onfailure: reportMissingPart });

  const pageTitle = document.title;
  const { activity, focus } = $derived(contributions);
  const { card, explanation: Explanation, details: Details } = $derived(activity);
  const Beside = $derived(contributions.of("beside"));
  const listing = $derived(card?.layout === "alone");
  /** The page was opened at a lesson, so the playground’s panels would only flash up. */
  const awaitsLesson = $derived(!router.hasPlace && router.target.kind === "learn");
  const opening = $derived(card?.layout === "opening" || awaitsLesson);
  /** On a small screen, details open above the playback controls. */
  let playbackHeight = $state(0);
  const detailsOpen = $derived(reference.shown !== "none" || sharedSelection.selected.kind !== "none");
  const showsInspector = $derived(contributions.shows("details") || contributions.shows("events") || (activity.guided && reference.shown !== "none"));
  const atSide = $derived(contributions.shows("timeline") && !presenting.isOn ? besideStage() : "nothing");
  const mapBeside = $derived(showsInspector && isMapBeside());
  /** What cannot be seen of another program's cluster, which takes no commands. */
  const hidden = $derived(onScreen.hello?.live?.hidden);
  const hasOwnOlderRun = $derived(onScreen.isOlderRevision && activity.ownsRun === true && !contributions.of("follows"));

  const loadInspector = () => import("./view/inspector/Inspector.svelte");
  const loadPresent = () => import("./view/present/Present.svelte").catch((error: Error) => (presenting.leave(), Promise.reject(error)));
  /** Does something in the run on the stage, and not in one that it is compared with. */
  const act = (action: Action) => void commands.act(action, true);

  // On a small screen, a place begins at its top.
  $effect(() => void (activity && scrollTo(0, 0)));

  // On a small screen, scroll what was tapped out from behind the details.
  let tapped: EventTarget | null = null;
  $effect(() => {
    if (detailsOpen && tapped instanceof Element) tapped.closest("button, [tabindex]")?.scrollIntoView({ block: "nearest" });
  });
</script>

<svelte:head><title>{activity.title && `${activity.title} – `}{pageTitle}</title></svelte:head>
<svelte:window {onkeydown} onclickcapture={(event) => (tapped = event.target)} ondragover={(e) => e.dataTransfer?.types.includes("Files") && e.preventDefault()} {ondrop} {onpaste} />

<div class="app" class:comparing={Beside} class:embedded={address.embedded} class:lesson={card} class:listing class:map-beside={mapBeside} class:low={atSide !== "nothing"} class:timeline-at-side={atSide === "timeline"} class:opening class:wide={showsInspector && !listing} style:--playback-height="{playbackHeight}px">
  <div class="bar">
    <TopBar>
      <LazyComponent wanted load={() => import("./view/classroom/ClassroomButton.svelte")} />
    </TopBar>
    {#each contributions.withBars as part (part)}<part.bar />{/each}
    <NoticeBar />
    {#key activity}
      <LazyComponent wanted={hasOwnOlderRun} load={() => import("./view/revision/CorrectedBugBar.svelte")}>
        {#snippet children(CorrectedBugBar)}{#key onScreen.runsBegun}<CorrectedBugBar />{/key}{/snippet}
      </LazyComponent>
      <LazyComponent stays wanted={shownViolation.violations.length > 0 && contributions.shows("checks")} load={() => import("./view/checks/ViolationBanner.svelte")}>
        {#snippet children(ViolationBanner)}{#if contributions.shows("checks")}<ViolationBanner />{/if}{/snippet}
      </LazyComponent>
    {/key}
  </div>
  {#if card && !presenting.isOn}
    <svelte:element this={listing ? "main" : "section"} class="card" aria-label={card.label}><card.component /></svelte:element>
  {/if}
  <!-- What these parts remember belongs to one place. -->
  {#if presenting.isOn}
    <LazyComponent wanted load={loadPresent} />
  {:else if awaitsLesson}
    <main class="stage stage-area"><CoreProgress /></main>
  {:else}
    {#key activity}{@render panels()}{/key}
  {/if}
</div>

{#snippet logs()}
  <LazyComponent wanted load={() => import("./view/logTable/LogsPanel.svelte")}>
    {#snippet children(LogsPanel)}
      <LogsPanel
        cluster={onScreen.cluster}
        regionId={onScreen.regionId}
        compared={contributions.of("compared")}
        guided={activity.guided}
        isReported={onScreen.hello?.live !== undefined}
        selection={sharedSelection.selected}
        onselect={selectOnStage}
        hovered={sharedSelection.hovered}
        onhover={(s) => sharedSelection.hover(s)}
        pointsAt={focus.pointsAt}
        named={focus.named}
        hidesCommits={focus.hidesCommits}
      />
    {/snippet}
  </LazyComponent>
{/snippet}

{#snippet map()}
  <LazyComponent wanted={onScreen.regions.length > 1} load={() => import("./view/stageArea/MapPanel.svelte")} />
  <LazyComponent wanted={onScreen.regions.length > 1 || !!onScreen.balance} load={() => import("./view/cluster/BalanceBar.svelte")} />
{/snippet}

{#snippet panels()}
  {#if !card}
    <aside class="cluster" class:explained={Explanation} class:stale={activity.stale} aria-label={t("Cluster")}>
      <Explanation />
      <StoreList onchoose={choose} />
      <ClusterPanels />
    </aside>
  {/if}
  {#if !listing}
    <main class="stage" aria-label={t("Stage")} data-messages-in-flight={messagesOfRegion(onScreen.cluster, onScreen.regionId).length}>
      {#if !mapBeside && (contributions.shows("map") || contributions.shows("details"))}{@render map()}{/if}
      {#if contributions.shows("details") && !onScreen.isInferred && !contributions.activity.test}<RegionBar onchoose={choose} />{/if}
      <div class="stage-area" class:two={Beside} class:many={onScreen.cluster.stores.length > 5} class:most={onScreen.cluster.stores.length > 8}>
        {#if sharedSelection.opened > 0 && !onScreen.isInferred}
          <LazyComponent wanted load={() => import("./view/stageArea/OpenedStore.svelte")} />
        {:else}
          <Stage
            cluster={onScreen.cluster}
            regionId={onScreen.regionId}
            region={onScreen.region}
            history={onScreen.history}
            nowMicros={onScreen.nowMicros}
            selection={sharedSelection.selected}
            onselect={selectOnStage}
            hovered={sharedSelection.hovered}
            onhover={(s) => sharedSelection.hover(s)}
            violatingStores={contributions.shows("checks") ? violatingStores() : []}
            reducedMotion={preferences.reducedMotion}
            can={onScreen.can}
            bind:partitioning={dialogs.partition}
            onchoose={(item) => (item.action ? act(item.action) : choose(item))}
            onaction={act}
            playing={onScreen.playing}
            speedPpm={onScreen.speedPpm}
            pointsAt={focus.pointsAt}
            named={focus.named}
            notes={contributions.of("notes")}
            owners={contributions.of("owners")}
            awaitDevices={contributions.of("awaitDevices")}
            ownOperations={activity.operations}
            traffic={activity.traffic}
            stale={activity.stale}
            isSampled={activity.isSampled}
            trace={sharedSelection.trace}
            showsKeys={focus.panels?.has("keys")}
            showsCommands={contributions.shows("commands")}
            showsDetails={contributions.shows("details")}
            isBare={onScreen.isInferred}
            overlay={activity.overlay as ComponentProps<typeof Stage>["overlay"]}
            onopen={onScreen.isInferred ? undefined : (storeId) => (sharedSelection.opened = storeId)}
            onwhy={(about) => sharedSelection.askWhy(about)}
          />
        {/if}
        <Beside onchoose={choose} />
        <CoreProgress />
      </div>
      {#if focus.panels?.has("logs")}
        <div class="logs">{@render logs()}</div>
      {/if}
      {#if hidden}
        <p class="hidden-note muted">{toSentence(fromCore(hidden))}</p>
      {:else if contributions.shows("commands")}<CommandPanel bind:this={controls.commandPanel} brief={opening} />{/if}
    </main>
    {#if contributions.shows("timeline")}
      <section class="timeline" aria-label={t("Timeline")}>
        <div class="charts"><TimelinePanel {logs} /></div>
        <div class="playback-controls" bind:offsetHeight={playbackHeight}><PlaybackControls /></div>
      </section>
    {/if}
    {#if showsInspector}
      <aside class="inspector" class:folded={!detailsOpen && !card && !preferences.panels.leader} aria-label={t("Inspector and events")}>
        {#if mapBeside}<div class="map">{@render map()}</div>{/if}
        <div class="details" class:open={detailsOpen}>
          {#if detailsOpen}
            <button class="btn icon close" class:wanted={reference.shown !== "none"} type="button" aria-label={t("Close details")} onclick={closeDetails}><X aria-hidden="true" /></button>
          {/if}
          <LazyComponent wanted={reference.shown !== "none"} load={() => import("./view/inspector/ReferencePanel.svelte")} />
          {#if reference.shown !== "none"}
            <!-- It takes the place of the details. -->
          {:else if Details}
            <Details />
          {:else if detailsOpen || card}
            <LazyComponent wanted load={loadInspector}>
              {#snippet children(Inspector)}<Inspector onchoose={choose} />{/snippet}
            </LazyComponent>
          {:else}
            <Panel name="leader" title={t("Leader")} summary={onScreen.region?.leader ? storeName(onScreen.region.leader.storeId) : tc("no leader", "none")} load={loadInspector}>
              {#snippet children(Inspector)}<Inspector onchoose={choose} />{/snippet}
            </Panel>
          {/if}
        </div>
        {#if contributions.shows("events")}<div class="events"><EventList /></div>{/if}
        {#if atSide === "logs"}<div class="logs">{@render logs()}</div>{/if}
      </aside>
    {/if}
  {/if}
{/snippet}

<div class="visually-hidden" aria-live="polite" role="status">{announcer.text}</div>

<LazyComponent stays wanted={dialogs.keys} load={() => import("./view/shell/KeyboardShortcutsDialog.svelte")} />
<LazyComponent stays wanted={dialogs.share} load={() => import("./view/export/ShareDialog.svelte")}>
  {#snippet children(ShareDialog)}<ShareDialog {Stage} />{/snippet}
</LazyComponent>
<LazyComponent stays wanted={dialogs.scenes} load={() => import("./view/newRun/ScenesDialog.svelte")} />
<LazyComponent stays wanted={dialogs.run} load={() => import("./view/newRun/NewRunDialog.svelte")} />
<LazyComponent stays wanted={dialogs.link !== null} load={() => import("./view/cluster/LinkDialog.svelte")} />
<LazyComponent stays wanted={dialogs.recovery} load={() => import("./view/checks/RecoveryDialog.svelte")} />
<LazyComponent stays wanted={dialogs.timeoutStoreId > 0} load={() => import("./view/cluster/ElectionTimeoutDialog.svelte")} />
<LazyComponent stays wanted={dialogs.files} load={() => import("./view/recording/OpenRecordingDialog.svelte")} />

<style>
  .hidden-note {
    padding: 0.45rem 0.9rem;
    border-top: 1px solid var(--line);
    background: var(--panel);
  }

  /* The page fills the window. It only scrolls if the stage would otherwise be too small. */
  .app {
    display: grid;
    grid-template: auto 1fr auto / 252px minmax(0, 1fr) 340px;
    grid-template-areas:
      "bar bar bar"
      "cluster stage inspector"
      "timeline timeline inspector";
    min-height: 100dvh;
    overflow: clip;
  }

  :global([data-text="larger"]) .app:not(.lesson) {
    grid-template-columns: 280px minmax(0, 1fr) 380px;
  }

  :global([data-text="largest"]) .app:not(.lesson) {
    grid-template-columns: 310px minmax(0, 1fr) 420px;
  }

  /* A lesson's card takes the place of the panels on the left, and the stage the place of those that no step has introduced. */
  .app.lesson {
    grid-template: auto 1fr auto / clamp(20rem, 27vw, 30rem) minmax(0, 1fr);
    grid-template-areas:
      "bar bar"
      "card stage"
      "card timeline";
  }

  .app.lesson.wide {
    grid-template: auto 1fr auto / clamp(20rem, 27vw, 30rem) minmax(0, 1fr) 20rem;
    grid-template-areas:
      "bar bar bar"
      "card stage inspector"
      "card timeline inspector";
  }

  .app.listing {
    grid-template: auto minmax(0, 1fr) / minmax(0, 1fr);
    grid-template-areas:
      "bar"
      "card";
  }

  /* The first minute has no other parts than a sentence and the stage. */
  .app.opening {
    grid-template: auto auto 1fr / minmax(0, 1fr);
    grid-template-areas:
      "bar"
      "card"
      "stage";
  }

  .opening .bar > :global(header),
  .embedded .bar > :global(header) {
    display: none;
  }

  .opening .card {
    border: 0;
    background: none;
  }

  .card {
    grid-area: card;
    min-height: 0;
    border-right: 1px solid var(--line);
    background: var(--panel);
  }

  .bar {
    grid-area: bar;
    min-width: 0;
  }

  /* When something changes in one of them, the browser does not paint the others again. */
  .cluster,
  .charts,
  .playback-controls,
  .details,
  .events {
    isolation: isolate;
  }

  .cluster {
    grid-area: cluster;
    display: flex;
    flex-direction: column;
    gap: 1.05rem;
    min-width: 0;
    padding: 0.9rem 1rem;
    overflow: auto;
    border-right: 1px solid var(--line);
    background: var(--panel);
  }

  .cluster.stale :global(ul) {
    filter: grayscale(1);
  }

  .stage {
    grid-area: stage;
    display: flex;
    flex-direction: column;
    min-width: 0;
  }

  .stage-area {
    position: relative;
    flex: 1;
    min-height: calc(var(--stage-min) * var(--zoom));
    contain: size;
    --stage-min: 290px;
  }

  .stage-area.many {
    --stage-min: 380px;
  }

  /* Nine stores need a fourth row, with room for two values each and for two sets of voters. */
  .stage-area.most {
    --stage-min: 440px;

    @media (max-width: 1180px) {
      --stage-min: 520px;
    }
  }

  /* The loop of a store stands upright where it lacks the width to lie flat. */
  @media (max-width: 1180px) {
    .stage-area:not(.most):has(> :global(.inside)) {
      --stage-min: 400px;
    }
  }

  .stage-area.two {
    min-height: calc(var(--stage-min) + 3rem);
    display: grid;
    grid-template: auto auto minmax(0, 1fr) / minmax(0, 1fr) minmax(0, 1fr);
    grid-template-areas:
      "difference difference"
      "first-title second-title"
      "first second";
  }

  .app:not(.lesson) .stage-area.two {
    min-height: calc(var(--stage-min) + 7rem);
  }

  .stage-area.two > :global(:is(.stage, .inside)) {
    grid-area: first;
  }

  .timeline {
    grid-area: timeline;
    display: flex;
    flex-direction: column;
    min-width: 0;
    border-top: 1px solid var(--line);
    background: var(--panel);
  }

  .charts {
    min-width: 0;
  }

  .inspector {
    grid-area: inspector;
    display: grid;
    grid-template-rows: var(--map-row,) minmax(0, 1.4fr) minmax(0, 1fr);
    min-width: 0;
    border-left: 1px solid var(--line);
    background: var(--panel);
  }

  .inspector.folded {
    grid-template-rows: var(--map-row,) auto minmax(0, 1fr);
  }

  :global([data-text]) .app.low:not(.lesson) {
    grid-template-columns: max(252px, 17.5rem) minmax(0, 1fr) min(35vw, 31rem);
  }

  .app.map-beside,
  :global([data-text]) .app.map-beside:not(.lesson) {
    grid-template-columns: max(252px, 17.5rem) minmax(0, 1fr) min(35vw, 42rem);
    --map-row: fit-content(80%);
  }

  .map {
    overflow: hidden auto;
  }

  .timeline-at-side {
    grid-template-areas:
      "bar bar bar"
      "cluster stage inspector"
      "cluster stage timeline";

    .inspector {
      overflow: clip;
    }

    .timeline {
      border-left: 1px solid var(--line);
    }
  }

  .inspector > .logs {
    min-width: 0;
    border-top: 1px solid var(--line);
  }

  .details {
    overflow: auto;
    padding: 0.9rem 1rem;
  }

  .details:only-child {
    grid-row: 1 / -1;
  }

  .close {
    position: sticky;
    z-index: 1;
    top: 0;
    float: right;
  }

  /* An explanation needs more room than the list of stores. */
  .app:has(> .explained) {
    grid-template-columns: clamp(20rem, 27vw, 30rem) minmax(0, 1fr) 20rem;
  }

  /* On a large screen, a selection needs no room of its own. */
  .close:not(.wanted) {
    display: none;
  }

  .events {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    min-height: 0;
    padding: 0.75rem 1rem 0.5rem;
    border-top: 1px solid var(--line);
  }

  @media (max-width: 1180px) {
    .app:not(.lesson),
    :global([data-text]) .app:not(.lesson) {
      grid-template-columns: 244px minmax(0, 1fr) 284px;
    }

    :global([data-text="largest"]) .app:not(.lesson) {
      grid-template-columns: 250px minmax(0, 1fr) 330px;
    }
  }

  /* The side panels scroll by themselves, and never make the page longer. If it scrolls, Play stays in reach. */
  @media (min-width: 861px) {
    .app:not(.opening) > .card,
    .cluster,
    .inspector {
      contain: size;
    }

    .playback-controls,
    .timeline-at-side .timeline {
      position: sticky;
      bottom: 0;
      background: var(--panel);
    }
  }

  @media (min-width: 861px) and (max-width: 1180px) {
    /* The answer about logs is what the user has come for. */
    .app:has(> .explained :global(#answer-title)) {
      grid-template-columns: 35vw minmax(0, 1fr) 250px;
    }

    /* Two stages need the room of the panels on the left, whose actions are also in the stores' menus. */
    .comparing .cluster {
      display: none;
    }

    .app.comparing:not(.lesson),
    :global([data-text]) .app.comparing:not(.lesson) {
      grid-template-columns: 0 minmax(0, 1fr) 284px;
    }
  }

  /*
   * One column that scrolls. The playback controls stay in reach, and details open above them, next to whatever was
   * tapped.
   */
  @media (max-width: 860px) {
    .app,
    :global([data-text]) .app {
      display: flex;
      flex-direction: column;
      overflow: visible;
    }

    .stage-area {
      flex: none;
      height: var(--stage-height);
      contain: none;
      --stage-height: max(min(100vw, 48dvh), var(--stage-min) * var(--zoom));
    }

    .stage-area.two {
      grid-template: auto auto var(--stage-height) auto var(--stage-height) / minmax(0, 1fr);
      grid-template-areas: "difference" "first-title" "first" "second-title" "second";
      height: auto;
    }

    .timeline,
    .inspector {
      display: contents;
    }

    .card {
      border-right: 0;
    }

    .bar > :global(header) {
      flex-wrap: wrap;
    }

    .charts {
      order: 1;
    }

    .cluster {
      order: 2;
      border-right: 0;
      border-top: 1px solid var(--line);
      overflow: visible;
    }

    /* A replay is watched first, and read afterwards. */
    .explained:not(:has(:global(#replay-title))) {
      order: 0;
    }

    .events {
      order: 3;
      height: 60dvh;
      background: var(--panel);
    }

    .details {
      display: none;
      order: 4;
      position: sticky;
      bottom: var(--playback-height);
      z-index: 4;
      max-height: 32dvh;
      border-top: 1px solid var(--line-strong);
      background: var(--panel);
      box-shadow: var(--shadow);
    }

    .details.open,
    .close:not(.wanted) {
      display: block;
    }

    .playback-controls {
      order: 5;
      position: sticky;
      bottom: 0;
      z-index: 4;
      padding-bottom: env(safe-area-inset-bottom);
      background: var(--panel);
    }

    /* What has the focus or was tapped is never behind them. */
    .app {
      --covered-height: calc(var(--playback-height) + 0.5rem);
    }

    .app:has(.details.open) {
      --covered-height: calc(var(--playback-height) + 32dvh + 0.5rem);
    }

    :is(.stage, .charts, .cluster, .events) :global(:is(button, input, select, [tabindex])) {
      scroll-margin-bottom: var(--covered-height);
    }
  }

  /* In a low window, as at a zoom of 200 %, the playback controls would cover the stage. */
  @media (max-width: 860px) and (max-height: 520px) {
    .playback-controls {
      order: 0;
      position: static;
    }

    .details {
      bottom: 0;
    }

    .app {
      --covered-height: 0.5rem;
    }
  }
</style>
