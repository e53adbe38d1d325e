<!-- Buttons to zoom and to return to the playhead, shared by both charts. -->
<script lang="ts">
  import { t, tc } from "../../../../i18n";
  import { timelineWindow } from "./timeWindow.svelte";
</script>

<div class="tools">
  {#if !timelineWindow.following}<button type="button" onclick={() => timelineWindow.follow()}>{tc("the playhead", "Follow")}</button>{/if}
  <button
    type="button"
    class="square"
    aria-label={t("Zoom out")}
    title={t("Zoom out (−)")}
    disabled={!timelineWindow.canZoomOut}
    onclick={() => timelineWindow.zoomBy(2)}>−</button
  >
  <button
    type="button"
    class="square"
    aria-label={t("Zoom in")}
    title={t("Zoom in (+)")}
    disabled={!timelineWindow.canZoomIn}
    onclick={() => timelineWindow.zoomBy(0.5)}>+</button
  >
</div>

<style>
  .tools {
    position: absolute;
    right: 8px;
    bottom: 4px;
    display: flex;
    align-items: center;
    gap: 4px;
  }

  button {
    min-width: 26px;
    height: 24px;
    padding: 0 0.5rem;
    border: 1px solid var(--line);
    border-radius: 6px;
    background: var(--raised);
    font-size: max(12px, 0.93rem);
    line-height: 1;
  }

  .square {
    padding: 0;
    font-size: max(14px, 1.1rem);
  }

  button:hover:not(:disabled) {
    background: var(--hover);
  }

  button:disabled {
    opacity: 0.5;
  }

  /* The buttons are larger than they look, so that they cover less of the chart. */
  @media (pointer: coarse) {
    .tools {
      right: 0;
      bottom: -4px;
      gap: 0;
    }

    .square {
      padding: 8px;
      border-color: transparent;
      border-radius: 14px;
      background-clip: content-box;
    }
  }
</style>
