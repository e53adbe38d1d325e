<!--
  A divider that can be dragged, or moved with the arrow keys. Its panes are empty and lie over the
  page's grid, which follows their sizes. So the page is laid out before this is loaded.
-->
<script lang="ts">
  import { Pane, PaneGroup, PaneResizer } from "paneforge";
  import { innerHeight, innerWidth } from "svelte/reactivity/window";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { paneSizes, type Dimension } from "./paneSizes.svelte";

  const { of, label }: { of: Dimension; label: string } = $props();

  const percentPerKey = 3;

  const isSide = $derived(of === "side");
  const firstSize = $derived(isSide ? 100 - paneSizes.saved.side : paneSizes.saved.logs);

  /** Of the first pane. The grid has them as lengths, and the library needs them in percent. */
  let limits = $state.raw<{ minSize: number; maxSize: number }>();

  function measureLimits(ruler: HTMLElement): void {
    // The lengths in grid.css depend on these.
    void [innerWidth.current, innerHeight.current, arrangement.layout];
    void [arrangement.topBarHeight, arrangement.playbackHeight];
    const { minWidth, maxWidth, width } = getComputedStyle(ruler);
    const percent = (length: string): number => (100 * parseFloat(length)) / parseFloat(width);
    const min = percent(minWidth);
    const max = Math.max(min, percent(maxWidth));
    if (!Number.isFinite(max)) return;
    limits = isSide ? { minSize: 100 - max, maxSize: 100 - min } : { minSize: min, maxSize: max };
  }

  /** The library also reports the sizes that it was given. */
  let isHeld = false;

  function hold(isHeldNow: boolean): void {
    isHeld = isHeldNow;
    if (!isHeld) paneSizes.settle();
  }

  function follow([first, second]: number[]): void {
    if (isHeld) paneSizes.moving = { [of]: isSide ? second : first };
  }
</script>

<div class="divider of-{of}">
  <!-- The library only tells screen readers of the limits that it begins with. -->
  {#if limits}
    {#key limits}
      <PaneGroup direction={isSide ? "horizontal" : "vertical"} keyboardResizeBy={percentPerKey} onLayoutChange={follow}>
        <Pane defaultSize={firstSize} {...limits} />
        <PaneResizer
          aria-label={label}
          aria-orientation={isSide ? "vertical" : "horizontal"}
          onDraggingChange={hold}
          onkeydown={() => hold(true)}
          onkeyup={() => hold(false)}
          onblur={() => hold(false)}
        />
        <Pane defaultSize={100 - firstSize} />
      </PaneGroup>
    {/key}
  {/if}
  <div
    hidden
    style:min-width="var(--{of}-min)"
    style:max-width="var(--{of}-max)"
    style:width={isSide ? "100vw" : "100dvh"}
    {@attach measureLimits}
  ></div>
</div>

<style>
  .divider {
    position: absolute;
    z-index: 6;
    pointer-events: none;
  }

  .of-side {
    inset: 0 0 0 auto;
    width: 100vw;
  }

  .of-logs {
    inset: 0 0 auto;
    height: 100dvh;
  }

  .divider :global([data-pane-resizer]) {
    position: relative;
    outline: none;
    pointer-events: auto;

    &:is(:hover, :focus-visible, :active) {
      background: var(--focus);
    }

    /* A grip says that the line can be dragged. */
    &::after {
      content: "";
      position: absolute;
      inset: 1px;
      max-width: 2.2rem;
      max-height: 2.2rem;
      margin: auto;
      border-radius: 2px;
      background: var(--line-strong);
    }
  }

  .of-side :global([data-pane-resizer]) {
    width: 6px;
    margin-inline: -3px;
  }

  .of-logs :global([data-pane-resizer]) {
    height: 6px;
    margin-block: -3px;
  }
</style>
