<!-- The bottom of the page: the charts, and the playback controls. -->
<script lang="ts">
  import { t } from "../../i18n";
  import PlaybackControls from "../timeline/PlaybackControls.svelte";
  import TimelinePanel from "../timeline/TimelinePanel.svelte";
  import { arrangement } from "./arrangement.svelte";
  import ShownLogs from "./ShownLogs.svelte";
</script>

{#snippet logs()}<ShownLogs />{/snippet}

<section class="timeline" class:at-side={arrangement.atSide === "timeline"} aria-label={t("Timeline")}>
  <div class="charts"><TimelinePanel {logs} /></div>
  <div class="playback-controls" bind:offsetHeight={arrangement.playbackHeight}><PlaybackControls /></div>
</section>

<style>
  .timeline {
    grid-area: timeline;
    display: flex;
    flex-direction: column;
    min-width: 0;
    border-top: 1px solid var(--line);
    background: var(--panel);
  }

  .at-side {
    border-left: 1px solid var(--line);
  }

  /* When something changes in one of them, the browser does not paint the other again. */
  .charts,
  .playback-controls {
    isolation: isolate;
  }

  .charts {
    min-width: 0;
  }

  .playback-controls {
    container: playback / inline-size;
  }

  /* If the page scrolls, Play stays in reach. */
  .playback-controls,
  .at-side {
    position: sticky;
    bottom: 0;
    background: var(--panel);
  }

  @media (max-width: 860px) {
    .timeline {
      display: contents;
    }

    .charts {
      order: 1;
    }

    .playback-controls {
      order: 5;
      z-index: 4;
      padding-bottom: env(safe-area-inset-bottom);
    }
  }

  /* In a low window, as at a zoom of 200 %, the playback controls would cover the stage. */
  @media (max-width: 860px) and (max-height: 520px) {
    .playback-controls {
      order: 0;
      position: static;
    }
  }
</style>
