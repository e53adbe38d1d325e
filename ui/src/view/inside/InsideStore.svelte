<!-- The inside of one store, and buttons for the others. -->
<script lang="ts">
  import ArrowLeft from "@lucide/svelte/icons/arrow-left";
  import { tick, untrack } from "svelte";
  import { catalog, t, tc } from "../../i18n";
  import type { Part, Step } from "../../lesson/lesson";
  import { describeStore, displayRoleLabel, storeName } from "../../model/describe";
  import { partNames, type PartName } from "../../model/inside/parts";
  import { displayRole } from "../../model/members";
  import { findPeer } from "../../model/regions";
  import { noSelection, type Selection } from "../../model/selection";
  import type { Cluster } from "../../model/state";
  import { canvasTheme } from "../widgets/canvasTheme.svelte";
  import InsideFigure from "./InsideFigure.svelte";
  import { layoutInside, type Measure } from "./insideLayout";
  import PartExplanation from "./PartExplanation.svelte";
  import { ShownInside, type InsideAt } from "./shownInside.svelte";

  interface Props {
    cluster: Cluster;
    storeId: number;
    regionId: number;
    /** Finds out what is inside; null if the cluster has no such store. */
    insideAt: (cluster: Cluster, storeId: number, regionId: number) => InsideAt | null;
    playing?: boolean;
    /** The step of a lesson, and the parts that it is about. */
    step?: Step | null;
    pointsAt?: readonly Part[];
    takesFocus?: boolean;
    hovered: Selection;
    onhover: (selection: Selection) => void;
    /** Opens another store; 0: goes back to the stage. */
    onopen: (storeId: number) => void;
  }

  const { cluster, storeId, regionId, insideAt, playing, step, pointsAt = [], takesFocus, hovered, onhover, onopen }: Props = $props();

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

  // Layout. While the run plays, parts only grow, so that they do not jump.
  let width = $state(0);
  let height = $state(0);
  /** With much room, the text is larger. */
  const zoom = $derived(Math.max(canvasTheme.zoom, width >= 1000 && height >= 600 ? 1.3 : width >= 820 && height >= 520 ? 1.15 : 1));
  let before = { width: 0, needed: [] as readonly number[] };
  const layout = $derived.by(() => {
    if (!model || width === 0) return null;
    const made = layoutInside(
      model,
      Math.floor(width / zoom),
      Math.floor(height / zoom) - 1,
      measure,
      playing && before.width === width ? before.needed : [],
    );
    before = { width, needed: made.needed };
    return made;
  });

  // Which part is explained.
  const inLesson = $derived(
    partNames.filter((name) => pointsAt.some((p) => p.kind === "store" && p.storeId === storeId && p.part === name)),
  );
  const firstInLesson = $derived(pointsAt.flatMap((p) => inLesson.filter((name) => p.kind === "store" && p.part === name)).at(0));
  let pointed = $state<PartName | null>(null);
  // The explanation could give away the answer to a question.
  let chosen = $derived<PartName | undefined>(step?.question ? undefined : firstInLesson);
  const explained = $derived(pointed ?? chosen ?? null);
  const hint = $derived.by(() => {
    if (model?.missing === "foreign")
      return t("This is raftplay's loop, filled in with what another program reports. Its own loop differs.");
    if (model?.missing === "unavailable")
      return t(
        "Events show inputs, writes and applied entries, unless they are filtered out, but not what waits. Point at a part to learn what it does.",
      );
    return t(
      "The highlighted path is what the store did last. Point at a part or tap it to learn what it does, and its names here and in TiKV.",
    );
  });

  let scroller = $state<HTMLElement>();
  const markedBox = $derived(layout?.parts.find((p) => p.name === firstInLesson));
  const markedTop = $derived(markedBox?.y);
  const markedHeight = $derived(markedBox?.height ?? 0);
  $effect(() => {
    if (!scroller || markedTop === undefined) return;
    scroller.scrollTop = Math.min(markedTop * zoom - 4, (markedTop + markedHeight) * zoom + 4 - height);
  });

  /** The focus goes back when the store is closed. */
  function takeFocus(element: HTMLElement): () => void {
    const [area, opener] = [element.parentElement, document.activeElement];
    untrack(() => {
      onhover(noSelection);
      if (takesFocus) element.focus();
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

<section
  class="inside"
  aria-label={t("Inside {store}", { store: storeName(storeId) })}
  aria-busy={shown.isBehind}
  data-seq={model?.seq}
  tabindex="-1"
  {@attach takeFocus}
>
  <header>
    <button class="btn" type="button" title={t("Back to the stage (Esc)")} aria-label={t("Back to the stage")} onclick={() => onopen(0)}>
      <ArrowLeft /><span class="back">{t("Stage")}</span>
    </button>
    <div class="stores" role="group" aria-label={t("The store to look inside")}>
      {#each cluster.stores as store (store.id)}
        {@const role = displayRole(store, findPeer(store, regionId))}
        <button
          type="button"
          class="store role-{role}"
          class:hovered={hovered.kind === "store" && hovered.id === store.id}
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
                  : displayRoleLabel(role, regionId)}
          </span>
        </button>
      {/each}
    </div>
  </header>
  <div class="figure" bind:this={scroller} bind:clientWidth={width} bind:clientHeight={height}>
    {#if model && layout}
      <InsideFigure
        {model}
        {layout}
        {zoom}
        marked={chosen && !inLesson.includes(chosen) ? [...inLesson, chosen] : inLesson}
        {hovered}
        {onhover}
        onpoint={(part) => (pointed = part)}
        onchoose={(part) => (chosen = part)}
        explainedBy={idOf}
      />
    {:else if !model && cluster.seq > 0}
      <p class="muted">{t("{store} does not exist at this instant. Choose another store.", { store: storeName(storeId) })}</p>
    {/if}
  </div>
  <PartExplanation part={explained} {hint} {idOf} />
</section>

<style>
  p {
    margin-block: 1em;
  }

  .inside {
    position: absolute;
    inset: 0;
    z-index: 2;
    display: grid;
    grid-template: auto minmax(0, 1fr) auto / minmax(0, 1fr);
    gap: 0.35rem;
    padding: 0.45rem 0.6rem;
    outline: none;
    background: var(--bg);
    container-type: size;
  }

  header {
    display: flex;
    align-items: center;
    gap: 0.5rem;
  }

  .stores {
    display: flex;
    gap: 0.25rem;
    min-width: 0;
    padding: 3px;
    overflow-x: auto;
    scrollbar-width: thin;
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
    overflow: hidden auto;
    scrollbar-width: thin;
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
