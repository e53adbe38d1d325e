<!-- The opened store, in the place of the stage. -->
<script lang="ts">
  import ArrowLeft from "@lucide/svelte/icons/arrow-left";
  import { tick, untrack } from "svelte";
  import { catalog, t, tc } from "../../i18n";
  import { describeStore, displayRoleLabel, storeName } from "../../model/describe";
  import { partNames, type PartName } from "../../model/inside/parts";
  import { displayRole } from "../../model/members";
  import { findPeer } from "../../model/regions";
  import { noSelection } from "../../model/selection";
  import { dialogs } from "../session/dialogs.svelte";
  import { lessonFocus } from "../session/lessonFocus.svelte";
  import { session } from "../session/session.svelte";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import { canvasTheme } from "../widgets/canvasTheme.svelte";
  import { insideAt } from "../stageArea/insideAt";
  import InsideFigure from "./InsideFigure.svelte";
  import { layoutInside } from "./insideLayout";
  import { newMeasure } from "./measureText";
  import PartExplanation from "./PartExplanation.svelte";
  import { ShownInside } from "./shownInside.svelte";

  const id = $props.id();
  const idOf = (part: PartName): string => `${id}-${part}`;
  const measure = newMeasure();
  const shown = new ShownInside();
  const { model } = $derived(shown);
  const storeId = $derived(sharedSelection.opened);
  const { hovered } = $derived(sharedSelection);

  $effect(() => canvasTheme.watch());
  $effect(() => {
    // The model has words, also if it is made later.
    catalog();
    const wanted = insideAt(session.cluster, storeId, session.regionId);
    untrack(() => shown.show(wanted));
  });
  $effect(() => () => shown.show(null));
  // If a store is selected, it is the open one.
  $effect(() => {
    const id = storeId;
    untrack(() => id > 0 && sharedSelection.selected.kind === "store" && sharedSelection.select({ kind: "store", id }));
  });
  $effect(() => {
    const { selected } = sharedSelection;
    if (selected.kind === "store") sharedSelection.opened = selected.id;
  });
  // A partition is drawn on the stage.
  $effect(() => void (dialogs.partition && (sharedSelection.opened = 0)));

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
      session.playing && before.width === width ? before.needed : [],
    );
    before = { width, needed: made.needed };
    return made;
  });

  // Which part is explained.
  const inLesson = $derived(
    partNames.filter((name) => lessonFocus.pointsAt.some((p) => p.kind === "store" && p.storeId === storeId && p.part === name)),
  );
  const firstInLesson = $derived(
    lessonFocus.pointsAt.flatMap((p) => inLesson.filter((name) => p.kind === "store" && p.part === name)).at(0),
  );
  let pointed = $state<PartName | null>(null);
  // The explanation could give away the answer to a question.
  let chosen = $derived<PartName | undefined>(lessonFocus.step?.question ? undefined : firstInLesson);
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

  /** The focus moves here, except in a lesson, and goes back when the store is closed. */
  function takeFocus(element: HTMLElement): () => void {
    const [area, opener] = [element.parentElement, document.activeElement];
    untrack(() => {
      sharedSelection.hover(noSelection);
      // On a small screen, the details would cover the loop.
      if (matchMedia("(max-width: 860px)").matches) sharedSelection.select(noSelection);
      if (!session.activity.guided) element.focus();
    });
    let lastId = 0;
    $effect(() => void (lastId = storeId || lastId));
    return () => {
      void tick().then(() => {
        sharedSelection.hover(noSelection);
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
    <button
      class="btn"
      type="button"
      title={t("Back to the stage (Esc)")}
      aria-label={t("Back to the stage")}
      onclick={() => (sharedSelection.opened = 0)}
    >
      <ArrowLeft /><span class="back">{t("Stage")}</span>
    </button>
    <div class="stores" role="group" aria-label={t("The store to look inside")}>
      {#each session.cluster.stores as store (store.id)}
        {@const role = displayRole(store, findPeer(store, session.regionId))}
        <button
          type="button"
          class="store role-{role}"
          class:hovered={hovered.kind === "store" && hovered.id === store.id}
          data-store-id={store.id}
          aria-pressed={store.id === storeId}
          aria-label={describeStore(store, session.regionId)}
          title={describeStore(store, session.regionId)}
          onclick={() => (sharedSelection.opened = store.id)}
          onpointerenter={() => sharedSelection.hover({ kind: "store", id: store.id })}
          onpointerleave={() => sharedSelection.hover(noSelection)}
          onfocus={() => sharedSelection.hover({ kind: "store", id: store.id })}
          onblur={() => sharedSelection.hover(noSelection)}
        >
          <span class="name">{storeName(store.id)}</span>
          <span class="role">
            {store.paused
              ? tc("store", "paused")
              : role === "none"
                ? t("no peer")
                : role === "waiting"
                  ? tc("for a snapshot", "waiting")
                  : displayRoleLabel(role, session.regionId)}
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
        onhover={(selection) => sharedSelection.hover(selection)}
        onpoint={(part) => (pointed = part)}
        onchoose={(part) => (chosen = part)}
        explainedBy={idOf}
      />
    {:else if !model && session.cluster.seq > 0}
      <p class="muted">{t("{store} does not exist at this instant. Choose another store.", { store: storeName(storeId) })}</p>
    {/if}
  </div>
  <PartExplanation part={explained} {hint} {idOf} />
</section>

<style>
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
    background: none;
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
