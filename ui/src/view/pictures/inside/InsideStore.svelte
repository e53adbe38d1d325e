<!-- The inside of one store, and buttons for the others. -->
<script lang="ts">
  import ArrowLeft from "@lucide/svelte/icons/arrow-left";
  import { tick, untrack } from "svelte";
  import { catalog, t, tc } from "../../../i18n";
  import type { Part } from "../../../lesson/lesson";
  import { describeStore, displayRoleLabel, storeName } from "../../../model/words/describe";
  import { withDetail } from "../../../model/words/format";
  import { partNames, type PartName } from "../../../model/inside/parts";
  import { displayRole } from "../../../model/state/members";
  import { findPeer } from "../../../model/state/regions";
  import { noSelection, type Selection } from "../../../model/navigation/selection";
  import type { Cluster } from "../../../model/state/state";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import { takeFocus } from "../../widgets/takeFocus";
  import InsideFigure from "./InsideFigure.svelte";
  import { layoutInside, zoomFor } from "./insideLayout";
  import type { Measure } from "./rowLayout";
  import PartExplanation from "./PartExplanation.svelte";
  import { ShownInside, type InsideAt } from "./shownInside.svelte";

  interface Props {
    cluster: Cluster;
    storeId: number;
    regionId: number;
    /** Finds out what is inside; null if the cluster has no such store. */
    insideAt: (cluster: Cluster, storeId: number, regionId: number) => InsideAt | null;
    /** The time that the page shows, which may be after the cluster's last event. */
    nowMicros?: number;
    reducedMotion?: boolean;
    /** Only the picture, with text that can be read from the back of a room. */
    presenting?: boolean;
    /** The parts that a lesson's step is about. */
    pointsAt?: readonly Part[];
    /** Shows the source of a part. */
    oncode?: (part: PartName) => void;
    takesFocus?: boolean;
    hovered: Selection;
    onhover: (selection: Selection) => void;
    /** Opens another store; 0: goes back to the stage. */
    onopen: (storeId: number) => void;
  }

  const {
    cluster,
    storeId,
    regionId,
    insideAt,
    nowMicros = 0,
    reducedMotion,
    presenting,
    pointsAt = [],
    oncode,
    takesFocus,
    hovered,
    onhover,
    onopen,
  }: Props = $props();

  const id = $props.id();
  const idOf = (part: PartName): string => `${id}-${part}`;
  const measure: Measure = (text, isMono) => canvasTheme.measure(text, 12, isMono ? "mono" : "plain");
  const shown = new ShownInside();
  const { model } = $derived(shown);

  $effect(() => canvasTheme.watch());
  $effect(() => {
    // The model has words, also if it is made later.
    catalog();
    const wanted = insideAt(cluster, storeId, regionId);
    untrack(() => shown.show(wanted));
  });
  $effect(() => () => shown.show(null));

  let width = $state(0);
  let height = $state(0);
  let innerHeight = $state(0);
  const zoom = $derived(zoomFor(width, height, presenting ? Math.max(12, innerHeight / 40 + 0.1) / 12 : canvasTheme.zoom));
  // A model that stays while the next one is being asked for keeps its status.
  let wasLater = false;
  const isLater = $derived.by(() => {
    if (model?.seq === cluster.seq) wasLater = nowMicros > cluster.timeMicros;
    return wasLater;
  });
  const layout = $derived(
    model && width > 0 ? layoutInside(model, isLater ? model.waiting : model.now, width / zoom, (height - 1) / zoom, measure) : null,
  );

  const marked = $derived(
    partNames.filter((name) =>
      pointsAt.some((p) => p.kind === "store" && p.storeId === storeId && p.part === (name === "held" ? "network" : name)),
    ),
  );
  let pointed = $state<PartName | null>(null);
  const explained = $derived(layout?.parts.find((p) => p.name === pointed));
  const limitation = $derived.by(() => {
    if (model?.missing === "foreign")
      return t("This is raftplay's loop, filled in with what another program reports. Its own loop differs.");
    return model?.missing === "unavailable" ? t("This picture is made from events, and lacks what is filtered out of them.") : "";
  });

  let figure: HTMLElement;
  let isBatchOpen = $state(false);

  function toggleBatch(): void {
    isBatchOpen = !isBatchOpen;
    if (!isBatchOpen) void tick().then(() => figure?.querySelector<SVGElement>("[data-part=disk]")?.focus());
  }

  /** Escape closes the batch first, and the store only after that. */
  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== "Escape" || !isBatchOpen || (event.target as Element).closest("dialog, [popover], input")) return;
    event.preventDefault();
    toggleBatch();
  }

  /** The focus goes back when the store is closed. */
  function holdFocus(element: HTMLElement): () => void {
    const [area, opener] = [element.parentElement, document.activeElement];
    untrack(() => {
      onhover(noSelection);
      if (takesFocus && !presenting) takeFocus(element);
    });
    let lastId = 0;
    $effect(() => void (lastId = storeId || lastId));
    return () => {
      void tick().then(() => {
        onhover(noSelection);
        if (document.activeElement !== document.body) return;
        const onStage = area?.querySelector<SVGElement>(`[data-store-id="${lastId}"][tabindex], [data-store-id="${lastId}"] [tabindex]`);
        (opener instanceof HTMLElement && opener !== document.body && opener.isConnected ? opener : onStage)?.focus({
          preventScroll: true,
        });
      });
    };
  }
</script>

<svelte:window bind:innerHeight onkeydowncapture={onkeydown} />

<section
  class={["inside", { presenting }]}
  aria-label={t("Inside {store}", { store: storeName(storeId) })}
  aria-busy={shown.isBehind}
  data-seq={model?.seq}
  tabindex="-1"
  {@attach holdFocus}
>
  {#if !presenting}<header>
      <button class="btn" type="button" title={t("Back to the stage (Esc)")} aria-label={t("Back to the stage")} onclick={() => onopen(0)}>
        <ArrowLeft /><span class="back">{t("Stage")}</span>
      </button>
      <div class={["stores", { brief: cluster.stores.length > 5 }]} role="group" aria-label={t("The store to look inside")}>
        {#each cluster.stores as store (store.id)}
          {const role = $derived(displayRole(store, findPeer(store, regionId)))}
          <button
            type="button"
            class={["store", `role-${role}`, { hovered: hovered.kind === "store" && hovered.id === store.id }]}
            data-store-id={store.id}
            aria-pressed={store.id === storeId}
            aria-label={describeStore(store, regionId)}
            title={describeStore(store, regionId)}
            onclick={() => onopen(store.id)}
            onpointerenter={() => onhover({ kind: "store", id: store.id })}
            onpointerleave={() => onhover(noSelection)}
            onfocus={() => onhover({ kind: "store", id: store.id })}
            onblur={() => onhover(noSelection)}
          >
            <span class="name">{storeName(store.id)}</span>
            <span class="role">
              {store.paused
                ? tc("store", "paused")
                : role === "none"
                  ? t("no peer")
                  : role === "waiting"
                    ? tc("for a snapshot", "waiting")
                    : store.peers.length > 1
                      ? withDetail(t("region {region}", { region: regionId }), displayRoleLabel(role, regionId))
                      : displayRoleLabel(role, regionId)}
            </span>
          </button>
        {/each}
      </div>
    </header>{/if}
  <div class="figure" bind:this={figure} bind:clientWidth={width} bind:clientHeight={height}>
    {#if model && layout}
      <InsideFigure
        {model}
        {layout}
        {zoom}
        {marked}
        {hovered}
        {onhover}
        moves={!reducedMotion}
        onpoint={presenting ? undefined : (part) => (pointed = part)}
        explainedBy={idOf}
        {isBatchOpen}
        onpress={(part) => (part === "disk" ? toggleBatch() : oncode?.(part))}
      />
    {:else if !model && cluster.seq > 0}
      <p class="muted">{t("{store} does not exist at this instant. Choose another store.", { store: storeName(storeId) })}</p>
    {/if}
  </div>
  {#if !presenting && model && layout}
    <LazyComponent wanted={isBatchOpen} load={() => import("./BatchList.svelte")}>
      {#snippet children(BatchList)}<BatchList
          {model}
          peerStores={cluster.peerStores}
          onclose={toggleBatch}
          oncode={oncode && (() => oncode("disk"))}
        />{/snippet}
    </LazyComponent>
    <p class={["hint muted", { optional: !limitation }]}>
      {limitation ||
        (oncode
          ? t("Point at a part to learn what it does, and click it to see its code. The disk lists its batch.")
          : t("Point at a part or tap it to learn what it does, and its names here and in TiKV. Click the disk to list its batch."))}
    </p>
    <PartExplanation {model} part={isBatchOpen ? null : pointed} isAbove={(explained?.label.y ?? 0) > layout.height / 2} {idOf} />
  {/if}
</section>

<style>
  .hint {
    grid-column: 1 / -1;
    font-size: 0.925rem;
    text-align: center;
  }

  .inside {
    position: absolute;
    inset: 0;
    z-index: 2;
    display: grid;
    grid-template: auto minmax(0, 1fr) auto / minmax(0, 1fr) auto;
    padding: 0.2rem 0.4rem;
    outline: none;
    background: var(--bg);
    container-type: size;
  }

  .presenting {
    position: relative;
    grid-template-rows: minmax(0, 1fr);
    width: 100%;
    height: 100%;
    padding: 0;
    font-size: max(1rem, 2.6vh);

    .figure {
      grid-row: 1;
      overflow: hidden;
    }

    :global(svg) {
      max-height: 100%;
    }
  }

  header {
    grid-column: 1 / -1;
    display: flex;
    align-items: center;
    gap: 0.5rem;
  }

  .stores {
    display: flex;
    gap: 0.25rem;
    flex-wrap: wrap;
    min-width: 0;
    padding: 3px;
  }

  .store {
    display: flex;
    flex: none;
    align-items: center;
    gap: 0.3rem;
    padding: 0.1rem 0.55rem 0.1rem 0.1rem;
    border: 1px solid transparent;
    border-radius: 999px;
    font-size: 0.925rem;

    &[aria-pressed="true"] {
      border-color: var(--role);
      background: var(--raised);
    }

    &.hovered {
      outline: 2px solid var(--focus);
      outline-offset: 0;
    }
  }

  .name {
    display: grid;
    place-items: center;
    min-width: 2.1rem;
    height: 2.1rem;
    padding: 0 0.2rem;
    border: 2px solid var(--role);
    border-radius: 999px;
    font-weight: 600;
  }

  .role-down .name {
    border-style: dashed;
  }

  .role {
    color: var(--role);
  }

  .figure {
    grid-area: 2 / 1;
    overflow: hidden auto;
    scrollbar-width: thin;
  }

  /* The batch takes the place of the loop, unless a flat loop fits beside it. */
  .inside > :global(.batch) {
    grid-area: 2 / 2;
    width: 21rem;
    margin-left: 0.4rem;
  }

  @container (width < calc(600px + 21.5rem)) {
    .inside > :global(.batch) {
      grid-column: 1;
      width: auto;
      margin-left: 0;
    }

    .figure:has(~ :global(.batch)) {
      visibility: hidden;
    }
  }

  @container (height < 420px) or (width < 600px) {
    .optional {
      display: none;
    }
  }

  .brief .store:not([aria-pressed="true"]) .role {
    display: none;
  }

  @container (width < 700px) {
    .back {
      display: none;
    }

    .stores {
      gap: 0;
    }

    .store:not([aria-pressed="true"]) {
      padding: 0.1rem;

      .role {
        display: none;
      }
    }
  }
</style>
