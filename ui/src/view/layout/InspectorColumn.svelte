<!-- The right of the page: details, and the list of events. On a small screen, details are a sheet above the playback controls. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { t, tc } from "../../i18n";
  import { storeName } from "../../model/words/describe";
  import EventList from "../inspector/EventList.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { preferences } from "../session/preferences.svelte";
  import { reference } from "../session/reference.svelte";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import { choose, closeDetails, controls } from "../shell/controls.svelte";
  import Panel from "../shell/Panel.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";
  import type { MenuItem } from "../widgets/Menu.svelte";
  import { isSmallScreen } from "../widgets/smallScreen";
  import { arrangement } from "./arrangement.svelte";
  import MapWithBalance from "./MapWithBalance.svelte";
  import ShownLogs from "./ShownLogs.svelte";

  const { card, details: Details } = $derived(contributions.activity);
  const isOpen = $derived(arrangement.areDetailsOpen);
  const showsReference = $derived(reference.shown !== "none");
  const showsRules = $derived(reference.shown === "rules");
  const leader = $derived(onScreen.region?.leader);

  const loadInspector = (): Promise<typeof import("../inspector/Inspector.svelte")> => import("../inspector/Inspector.svelte");

  /** The sheet covers the line that says what an action has done. */
  function closeSheet(): void {
    if (isSmallScreen()) closeDetails();
  }

  function act(item: MenuItem): void {
    // In another run, the same number may be that of another message.
    choose(item, sharedSelection.selected.kind === "message" ? "this" : undefined);
    closeSheet();
  }

  function tryExample(line: string): void {
    controls.commandPanel?.tryExample(line);
    closeSheet();
  }
</script>

<aside
  class="inspector"
  class:folded={!isOpen && !card && !preferences.panels.leader}
  class:with-rules={showsRules}
  class:with-map={arrangement.hasMapAtSide}
  class:above-timeline={arrangement.atSide === "timeline"}
  aria-label={t("Inspector and events")}
>
  {#if arrangement.hasMapAtSide}<div class="map"><MapWithBalance /></div>{/if}
  <div class="details" class:open={isOpen}>
    {#if isOpen}
      <button class="btn icon close" class:wanted={showsReference} type="button" aria-label={t("Close details")} onclick={closeDetails}>
        <X aria-hidden="true" />
      </button>
    {/if}
    <LazyComponent onlyWhenWanted wanted={showsRules} load={() => import("../rules/RulesPanel.svelte")} />
    <LazyComponent wanted={showsReference && !showsRules} load={() => import("../inspector/ReferencePanel.svelte")}>
      {#snippet children(ReferencePanel)}<ReferencePanel ontry={tryExample} />{/snippet}
    </LazyComponent>
    {#if showsReference}
      <!-- It takes the place of the details. -->
    {:else if Details}
      <Details />
    {:else if isOpen || card}
      <LazyComponent wanted load={loadInspector}>
        {#snippet children(Inspector)}<Inspector onchoose={act} />{/snippet}
      </LazyComponent>
    {:else}
      <Panel name="leader" title={t("Leader")} summary={leader ? storeName(leader.storeId) : tc("no leader", "none")} load={loadInspector}>
        {#snippet children(Inspector)}<Inspector onchoose={act} />{/snippet}
      </Panel>
    {/if}
  </div>
  {#if contributions.shows("events")}<div class="events"><EventList /></div>{/if}
  {#if arrangement.atSide === "logs"}<div class="logs"><ShownLogs /></div>{/if}
</aside>

<style>
  .inspector {
    grid-area: inspector;
    display: grid;
    grid-template-rows: var(--map-row,) minmax(0, 1.4fr) minmax(0, 1fr);
    min-width: 0;
    border-left: 1px solid var(--line);
    background: var(--panel);
    /* It scrolls by itself, and never makes the page longer. */
    contain: size;
  }

  .inspector.folded {
    grid-template-rows: var(--map-row,) auto minmax(0, 1fr);
  }

  .inspector.with-rules {
    grid-template-rows: var(--map-row,) minmax(0, 3fr) minmax(0, 1fr);
  }

  .with-map {
    --map-row: fit-content(80%);
  }

  .above-timeline {
    overflow: clip;
  }

  .map {
    overflow: hidden auto;
  }

  .logs {
    min-width: 0;
    border-top: 1px solid var(--line);
  }

  /* When something changes in one of them, the browser does not paint the other again. */
  .details,
  .events {
    isolation: isolate;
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
    z-index: 2;
    top: 0;
    float: right;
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

  @media (max-width: 860px) {
    .inspector {
      display: contents;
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
      max-height: var(--sheet-height);
      border-top: 1px solid var(--line-strong);
      background: var(--panel);
      box-shadow: var(--shadow);
    }

    .details.open,
    .close:not(.wanted) {
      display: block;
    }
  }

  /* In a low window, the playback controls scroll with the page. */
  @media (max-width: 860px) and (max-height: 520px) {
    .details {
      bottom: 0;
    }
  }
</style>
