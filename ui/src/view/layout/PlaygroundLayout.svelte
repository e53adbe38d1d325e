<!-- All panels: for the playground, a live cluster and a recording. -->
<script lang="ts">
  import { t } from "../../i18n";
  import ClusterPanels from "../cluster/ClusterPanels.svelte";
  import StoreList from "../cluster/StoreList.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { choose } from "../shell/controls.svelte";
  import { arrangement } from "./arrangement.svelte";
  import RunPanels from "./RunPanels.svelte";

  const { activity } = $derived(contributions);
  const Explanation = $derived(activity.explanation);
</script>

{#key activity}
  <aside
    class="cluster"
    class:explained={Explanation}
    class:stale={activity.stale}
    class:comparing={contributions.of("beside")}
    class:map-at-side={arrangement.hasMapAtSide}
    class:logs-at-side={arrangement.atSide === "logs"}
    class:timeline-at-side={arrangement.atSide === "timeline"}
    aria-label={t("Cluster")}
  >
    <Explanation />
    <StoreList onchoose={choose} />
    <ClusterPanels />
  </aside>
{/key}
<RunPanels />

<style>
  /* All the widths have the same specificity, so the last that applies counts. */
  :global {
    .app.playground {
      grid-template: auto 1fr auto / var(--left) minmax(0, 1fr) var(--right);
      grid-template-areas:
        "bar bar bar"
        "cluster stage inspector"
        "timeline timeline inspector";
      --left: 252px;
      --right: 340px;

      /* An explanation needs more room than the list of stores. */
      &:where(:has(> .explained)) {
        --left: clamp(20rem, 27vw, 30rem);
        --right: 20rem;
      }

      :where([data-text="larger"]) & {
        --left: 280px;
        --right: 380px;
      }

      :where([data-text="largest"]) & {
        --left: 310px;
        --right: 420px;
      }

      @media (max-width: 1180px) {
        & {
          --left: 244px;
          --right: 284px;
        }

        :where([data-text="largest"]) & {
          --left: 250px;
          --right: 330px;
        }
      }

      &:where(:has(> .logs-at-side, > .timeline-at-side)) {
        --left: max(252px, 17.5rem);
        --right: min(35vw, 31rem);
      }

      &:where(:has(> .map-at-side)) {
        --left: max(252px, 17.5rem);
        --right: min(35vw, 42rem);
      }

      &:where(:has(> .timeline-at-side)) {
        grid-template-areas:
          "bar bar bar"
          "cluster stage inspector"
          "cluster stage timeline";
      }

      @media (max-width: 1180px) {
        &:where(:has(> .comparing)) {
          --left: 0;
          --right: 284px;
        }

        /* The answer about logs is what the user has come for. */
        &:where(:has(> .explained #answer-title)) {
          --left: 35vw;
          --right: 250px;
        }
      }
    }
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
    /* When something changes here, the browser does not paint the other panels again. */
    isolation: isolate;
  }

  .cluster.stale :global(ul) {
    filter: grayscale(1);
  }

  /* It scrolls by itself, and never makes the page longer. */
  @media (min-width: 861px) {
    .cluster {
      contain: size;
    }
  }

  /* Two stages need the room of these panels, whose actions are also in the stores' menus. */
  @media (min-width: 861px) and (max-width: 1180px) {
    .comparing {
      display: none;
    }
  }

  @media (max-width: 860px) {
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
  }
</style>
