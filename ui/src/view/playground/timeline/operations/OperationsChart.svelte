<!--
  The operations chart: a row per client, a bar per operation. It shows the same time window as the space-time
  diagram. A click selects an operation; arrow keys move to the others.
-->
<script lang="ts">
  import { untrack } from "svelte";
  import { t, tn } from "../../../../i18n";
  import { operationTitle, describeOperation } from "../../../../model/words/describe";
  import { joinFacts, joinSentences } from "../../../../model/words/format";
  import type { OperationSpan } from "../../../../model/eventLog/eventLog";
  import { operationOutcome } from "../../../../model/state/operationOutcome";
  import type { Selection } from "../../../../model/navigation/selection";
  import { Capability } from "../../../../pb/sessionpb/v1/session_pb";
  import { historyCheck } from "../../checks/historyCheck.svelte";
  import { onScreen } from "../../../session/onScreen.svelte";
  import { sharedSelection } from "../../../session/sharedSelection.svelte";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
  import ChartTooltip from "../chart/ChartTooltip.svelte";
  import ZoomControls from "../chart/ZoomControls.svelte";
  import { PanZoom } from "../chart/panZoom.svelte";
  import { xToTime, type ChartFrame } from "../chart/timeAxis";
  import { timelineWindow } from "../chart/timeWindow.svelte";
  import { buildOperationsScene, describeSlot, findBarAt, findSlotAt, stepToOperation, type ChartStep } from "./operationsScene";
  import { barHeight, paintOperations } from "./paintOperations";
  import { contributions } from "../../../session/contributions.svelte";

  interface Props {
    /** Ascending by start. */
    operations: readonly OperationSpan[];
    clients: number;
    nowMicros: number;
    knownMicros: number;
  }

  const { operations, clients, nowMicros, knownMicros }: Props = $props();
  const { selected: selection, hovered } = $derived(sharedSelection);
  const violatingOperations = $derived(historyCheck.violatingOperations);

  const id = $props.id();
  let scroller: HTMLDivElement | undefined = $state();
  let canvas: HTMLCanvasElement | undefined = $state();
  let clientWidth = $state(0);
  let clientHeight = $state(0);
  let scrolled = $state(0);

  $effect(() => canvasTheme.watch());
  const zoom = $derived(canvasTheme.zoom);
  const lineHeight = $derived((barHeight + 4) * zoom);
  const width = $derived(clientWidth || 1104);
  const height = $derived(clientHeight || 203);
  const frame = $derived<ChartFrame>({ width, height, left: 44 * zoom, right: 14, top: 18, bottom: 20 * zoom });
  const selectedId = $derived(selection.kind === "operation" ? selection.id : 0);
  const scene = $derived(
    buildOperationsScene({
      operations,
      clients,
      window: timelineWindow.window,
      nowMicros,
      knownMicros,
      frame,
      lineHeight,
      scrolled,
      violatingOperations,
      selected: selectedId,
      widthOf: (text) => canvasTheme.widthOf(text),
    }),
  );
  const scrolls = $derived(scene.heightAll > frame.height - frame.top - frame.bottom + 1);

  const panZoom = new PanZoom({ frame: () => frame, click: selectBarAt, now: () => nowMicros, scrolls: () => scrolls });
  const { pointer } = $derived(panZoom);
  const barHovered = $derived(pointer ? findBarAt(scene, pointer.x, pointer.y, lineHeight) : null);
  const hoveredId = $derived(hovered.kind === "operation" ? hovered.id : 0);
  const selected = $derived(selectedId > 0 ? operations.find((o) => o.id === selectedId) : undefined);

  $effect(() => {
    const what: Selection = barHovered ? { kind: "operation", id: barHovered.id } : { kind: "none" };
    untrack(() => sharedSelection.hover(what));
  });

  // An operation selected elsewhere is scrolled into view here.
  $effect(() => {
    if (selectedId === 0) return;
    untrack(() => {
      const span = selected;
      if (!span) return;
      const { startedMicros, workloadClient } = span.operation;
      timelineWindow.show(startedMicros);
      const row = scene.rows.find((r) => r.workloadClient === workloadClient);
      if (!row || !scroller) return;
      if (row.top < frame.top) scroller.scrollTop += row.top - frame.top;
      else if (row.top + row.height > height - frame.bottom) scroller.scrollTop += row.top + row.height - height + frame.bottom;
    });
  });

  $effect(() => {
    const { palette } = canvasTheme;
    const ctx = canvas && palette && canvasTheme.prepare(canvas, width, height);
    if (!ctx) return;
    const sameRequest = operations.find((o) => o.id === (hoveredId || selectedId))?.operation;
    const request = sameRequest ? sameRequest.retryOf || sameRequest.id : 0;
    paintOperations(ctx, scene, { hovered: hoveredId, selected: selectedId, request, pointerX: pointer?.x ?? null }, { palette, zoom, toolsWidth: timelineWindow.toolsWidth * zoom });
  });

  function selectBarAt(at: { x: number; y: number }): void {
    const bar = findBarAt(scene, at.x, at.y, lineHeight);
    sharedSelection.select(bar && bar.id !== selectedId ? { kind: "operation", id: bar.id } : { kind: "none" });
  }

  const steps: Readonly<Record<string, ChartStep>> = {
    ArrowRight: "next",
    ArrowLeft: "previous",
    ArrowUp: "up",
    ArrowDown: "down",
    Home: "first",
    End: "last",
  };

  function onkeydown(event: KeyboardEvent): void {
    if (timelineWindow.zoomByKey(event)) return;
    const step = steps[event.key];
    if (!step || event.shiftKey || event.ctrlKey || event.altKey || event.metaKey) return;
    event.preventDefault();
    event.stopPropagation();
    const to = stepToOperation(operations, selectedId, step, nowMicros);
    if (to) sharedSelection.select({ kind: "operation", id: to.id });
  }

  const tooltip = $derived.by(() => {
    if (!pointer) return null;
    const micros = xToTime(frame, timelineWindow.window, pointer.x);
    if (pointer.x < frame.left || micros < 0) return null;
    const slot = barHovered ? null : findSlotAt(scene, pointer.x, pointer.y);
    if (slot) return { micros: slot.fromMicros, ...describeSlot(slot) };
    if (!barHovered) return { micros, title: "", detail: "" };
    const { operation } = barHovered.span;
    return { micros, title: operationTitle(operation), detail: describeOperation(operation, nowMicros, barHovered.inViolation) };
  });

  const open = $derived(operations.filter((o) => operationOutcome(o.operation) === "open").length);
  const rows = $derived(scene.rows.length);
  /** A description for screen readers. */
  const description = $derived(
    joinSentences([
      tn(operations.length, "{count} operation in {rows}, {pending}.", "{count} operations in {rows}, {pending}.", { rows: tn(rows, "{count} row", "{count} rows"), pending: tn(open, "{count} pending", "{count} pending") }),
      t("Use the arrow keys to move between them."),
    ]),
  );
</script>

<div class="time-chart" bind:clientWidth bind:clientHeight>
  <div
    class={["track", { dragging: panZoom.dragging, grabs: panZoom.grabs }]}
    bind:this={scroller}
    role="listbox"
    tabindex="0"
    aria-label={t("Client operations")}
    aria-activedescendant="{id}-option"
    aria-describedby="{id}-description"
    onscroll={(e) => (scrolled = e.currentTarget.scrollTop)}
    {onkeydown}
    {@attach panZoom.listen}
  >
    <canvas bind:this={canvas} aria-hidden="true" style:height="{height}px"></canvas>
    <div style:height="{Math.max(0, scene.heightAll + frame.top + frame.bottom - height)}px"></div>
    <div id="{id}-option" class="visually-hidden" role="option" aria-selected={selected !== undefined}>
      {selected
        ? joinFacts([operationTitle(selected.operation), describeOperation(selected.operation, nowMicros, violatingOperations.has(selected.id))])
        : t("No operation is selected")}
    </div>
  </div>
  <p class="visually-hidden" id="{id}-description">{description}</p>
  {#if operations.length === 0}
    <p class="empty muted">{contributions.activity.history?.isReplay ? t("The journals have no commands.") : onScreen.lacks(Capability.READ) ? t("No operations yet.") : t("No operations yet. Type a command, or start some workload clients.")}</p>
  {/if}
  {#if tooltip && pointer}
    <ChartTooltip at={pointer} {frame} micros={tooltip.micros} title={tooltip.title} detail={tooltip.detail} />
  {/if}
  <ZoomControls />
</div>

<style>
  .time-chart > .track {
    overflow: hidden auto;
  }

  canvas {
    position: sticky;
    top: 0;
    display: block;
    width: 100%;
  }

  .empty {
    position: absolute;
    inset: 0;
    display: grid;
    place-items: center;
    padding: 0 1rem;
    pointer-events: none;
  }
</style>
