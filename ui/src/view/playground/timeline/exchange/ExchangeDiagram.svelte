<!-- The message diagram: the latest election or command, with a label above each round of arrows. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../../i18n";
  import { joinFacts } from "../../../../model/words/format";
  import type { EventLog } from "../../../../model/eventLog/eventLog";
  import { resolveSelection } from "../../../../model/eventLog/resolveSelection";
  import { isSameSelection, noSelection, type Selection } from "../../../../model/navigation/selection";
  import type { Cluster } from "../../../../model/state/state";
  import type { KnownEvents } from "../../../../source/source";
  import { playback } from "../../../session/playback";
  import { sharedSelection } from "../../../session/sharedSelection.svelte";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
  import { nearestLine } from "../messages/hitTest";
  import { buildExchangeScene, unwrap, type ArrowLine } from "./exchangeScene";
  import { describeArrow } from "./exchangeWords";
  import { paintExchange } from "./paintExchange";
  import { shownExchange } from "./shownExchange.svelte";

  interface Props {
    /** Of the place for the diagram, in pixels. */
    height: number;
    eventLog: EventLog;
    run: { readonly events: KnownEvents | null };
    cluster: Cluster;
  }
  const { eventLog, run, cluster, height }: Props = $props();

  /** The lanes share this part of the height, within these bounds. */
  const lanesPart = 0.36;
  const laneHeightMin = 19;
  const laneHeightMax = 36;
  /** How close to an arrow a press has to be. */
  const reachPixels = 12;

  const id = $props.id();
  let canvas = $state<HTMLCanvasElement>();
  let width = $state(0);
  /** The arrows under the pointer and at the keyboard's position, by the ids of their lines; 0: none. */
  let pointedId = $state(0);
  let activeId = $state(0);

  $effect(() => canvasTheme.watch());
  const { exchange, title, note, other } = $derived(shownExchange.at(cluster, run.events));
  const scene = $derived.by(() => {
    if (!exchange || exchange.arrows.length === 0 || !run.events || width === 0) return null;
    const { zoom } = canvasTheme;
    const share = (height * lanesPart) / (cluster.stores.length + 1);
    const laneHeight = Math.max(laneHeightMin * zoom, Math.min(laneHeightMax, share));
    const widthOf = (text: string): number => canvasTheme.measure(text, 12 * zoom, "bold");
    return buildExchangeScene(exchange, cluster, run.events.summary.roleSpans, { width, laneHeight, zoom, widthOf });
  });
  const lines = $derived(scene?.lines ?? []);
  const shownId = $derived(pointedId || activeId);
  const shownLine = $derived(lines.find((line) => line.id === shownId));

  function selectionOf({ arrow: { content } }: ArrowLine): Selection {
    return content.kind === "message" ? { kind: "message", id: content.message.id } : { kind: "operation", id: content.operation.id };
  }

  function linesOf(selection: Selection): number[] {
    const subject = resolveSelection(selection, eventLog);
    return lines.filter((line) => isSameSelection(selectionOf(line), subject)).map((line) => line.id);
  }
  const selectedIds = $derived(linesOf(sharedSelection.selected));

  $effect(() => {
    const { palette, zoom } = canvasTheme;
    const ctx = scene && canvas && palette && canvasTheme.prepare(canvas, scene.width, scene.height);
    if (!ctx) return;
    const { hovered, trace } = sharedSelection;
    const traced = [...(trace?.messageIds ?? [])].flatMap((message) => linesOf({ kind: "message", id: message }));
    const messages = new Set([...(shownLine ? [shownLine.id] : linesOf(hovered)), ...traced]);
    ctx.clearRect(0, 0, scene.width, scene.height);
    paintExchange(ctx, scene, { palette, zoom }, { messages, selectedMessage: selectedIds[0] ?? 0, storeId: 0 });
  });

  $effect(() => {
    if (shownId === 0) return;
    untrack(() => shownLine && sharedSelection.hover(selectionOf(shownLine)));
    return () => sharedSelection.hover(noSelection);
  });

  function lineAt({ offsetX, offsetY }: MouseEvent): ArrowLine | null {
    const at = scene && unwrap(scene, offsetX, offsetY);
    return at && nearestLine(lines, at.x, at.y, reachPixels);
  }

  /** Goes to the instant at which the message is sent, so that the stage and the inspector have it. */
  function select(line: ArrowLine | null | undefined): void {
    if (!line) return;
    sharedSelection.select(selectionOf(line));
    void playback.seek(line.arrow.sentSeq);
  }

  function onkeydown(event: KeyboardEvent): void {
    const next = Math.min(lines.length, activeId + 1);
    const previous = Math.max(1, activeId - 1);
    const moves: Partial<Record<string, number>> = {
      ArrowRight: next,
      ArrowDown: next,
      ArrowLeft: previous,
      ArrowUp: previous,
      Home: 1,
      End: lines.length,
    };
    const to = moves[event.key];
    if (event.altKey || event.ctrlKey || event.metaKey || (to === undefined && event.key !== "Enter")) return;
    event.preventDefault();
    event.stopPropagation();
    pointedId = 0;
    if (to === undefined) select(shownLine);
    else activeId = to;
  }
</script>

<div class="exchange" bind:clientWidth={width}>
  {#if exchange}
    <div class="heading">
      <h2 id="{id}-title" class={{ covered: shownLine }}>{title}</h2>
      {#if shownLine}<p class="arrow" aria-hidden="true">{describeArrow(shownLine.arrow, shownLine.label)}</p>{/if}
      {#if other}
        <button class="as-link" type="button" onclick={() => shownExchange.choose(other)}>
          {other === "election" ? t("Show the election") : t("Show the command")}
        </button>
      {/if}
    </div>
  {/if}
  {#if note}<p class="note muted">{note}</p>{/if}
  {#if scene}
    <div
      role="listbox"
      tabindex="0"
      aria-labelledby="{id}-title"
      aria-describedby="{id}-legend"
      aria-activedescendant={activeId > 0 && activeId <= lines.length ? `${id}-${activeId}` : undefined}
      class={{ points: pointedId > 0 }}
      onpointermove={(event) => (pointedId = lineAt(event)?.id ?? 0)}
      onpointerleave={() => (pointedId = 0)}
      onclick={(event) => select(lineAt(event))}
      onfocus={({ currentTarget }) => (activeId = currentTarget.matches(":focus-visible") ? (selectedIds[0] ?? 1) : 0)}
      onblur={() => (activeId = 0)}
      {onkeydown}
    >
      <canvas bind:this={canvas} style:height="{scene.height}px" aria-hidden="true"></canvas>
      {#each lines as line (line.id)}
        <div class="visually-hidden" id="{id}-{line.id}" role="option" aria-selected={selectedIds.includes(line.id)}>
          {describeArrow(line.arrow, line.label)}
        </div>
      {/each}
    </div>
    <p hidden id="{id}-legend">{joinFacts(scene.legend.items.map(({ text }) => text))}</p>
  {/if}
</div>

<style>
  .exchange {
    flex: 1;
    min-width: 0;
  }

  .heading {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: baseline;
    gap: 0.8rem;
    padding: 0.2rem 12px;
  }

  h2,
  .arrow {
    grid-area: 1 / 1;
    margin: 0;
    color: var(--text);
    font-size: 1rem;
    letter-spacing: normal;
    text-transform: none;
    overflow-wrap: anywhere;
  }

  /* The words about an arrow take the place of the title, and must not move the diagram under the pointer. */
  .arrow {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }

  .covered {
    opacity: 0;
  }

  .note {
    padding: 0.2rem 12px;
  }

  .note:only-child {
    padding: 1rem;
  }

  [role="listbox"] {
    position: relative;
  }

  [role="listbox"]:focus-visible {
    outline-offset: -2px;
  }

  .points {
    cursor: pointer;
  }

  canvas {
    display: block;
    width: 100%;
  }
</style>
