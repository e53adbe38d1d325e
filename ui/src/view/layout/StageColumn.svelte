<!-- The middle of the page: the stage, with the region above it and the command line below. -->
<script lang="ts">
  import { fromCore, t } from "../../i18n";
  import { ignoresOldLeaders } from "../../model/decisions/append";
  import { toSentence } from "../../model/words/format";
  import { messagesOfRegion } from "../../model/state/regions";
  import CommandPanel from "../clients/CommandPanel.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import { choose, controls } from "../shell/controls.svelte";
  import CoreProgress from "../stageArea/CoreProgress.svelte";
  import RegionBar from "../stageArea/RegionBar.svelte";
  import { isChartUnfolded, shownChart } from "../timeline/chart/isChartOpen";
  import LazyComponent from "../widgets/LazyComponent.svelte";
  import { arrangement } from "./arrangement.svelte";
  import MapWithBalance from "./MapWithBalance.svelte";
  import ShownLogs from "./ShownLogs.svelte";
  import ShownStage from "./ShownStage.svelte";

  const Beside = $derived(contributions.of("beside"));
  const stores = $derived(onScreen.cluster.stores.length);
  const showsMap = $derived(!arrangement.hasMapAtSide && (contributions.shows("map") || contributions.shows("details")));
  const showsRegion = $derived(contributions.shows("details") && !onScreen.isInferred && !contributions.activity.test);
  const showsDiagram = $derived(!contributions.activity.guided && isChartUnfolded() && shownChart() === "messages");
  const mayHaveIgnoredLeader = $derived(ignoresOldLeaders(onScreen.config) && !contributions.activity.guided && !Beside);
  /** What cannot be seen of another program's cluster, which takes no commands. */
  const hidden = $derived(onScreen.hello?.live?.hidden);
</script>

<main class="stage" aria-label={t("Stage")} data-messages-in-flight={messagesOfRegion(onScreen.cluster, onScreen.regionId).length}>
  {#if showsMap}<MapWithBalance />{/if}
  {#if showsRegion}<RegionBar onchoose={choose} />{/if}
  <div class="stage-area" class:two={Beside} class:many={stores > 5} class:most={stores > 8} class:above-diagram={showsDiagram}>
    {#if sharedSelection.opened > 0 && !onScreen.isInferred}
      <LazyComponent wanted load={() => import("../stageArea/OpenedStore.svelte")} />
    {:else}
      <ShownStage />
    {/if}
    <Beside onchoose={choose} />
    <CoreProgress />
  </div>
  <LazyComponent onlyWhenWanted wanted={mayHaveIgnoredLeader} load={() => import("../rules/IgnoredLeaderNote.svelte")} />
  {#if contributions.focus.panels?.has("logs")}
    <div class="logs"><ShownLogs /></div>
  {/if}
  {#if hidden}
    <p class="hidden-note muted">{toSentence(fromCore(hidden))}</p>
  {:else if contributions.shows("commands")}
    <CommandPanel bind:this={controls.commandPanel} brief={arrangement.layout === "opening"} />
  {/if}
</main>

<style>
  .stage {
    grid-area: stage;
    display: flex;
    flex-direction: column;
    min-width: 0;
  }

  .stage-area {
    position: relative;
    flex: 1;
    min-height: calc(var(--stage-min) * var(--zoom));
    contain: size;
    --stage-min: 290px;
  }

  /* In a low window, the stage makes room for the diagram that the user has asked for. */
  @media (min-width: 861px) {
    .stage-area:where(.above-diagram) {
      --stage-min: 215px;
    }
  }

  .stage-area.many {
    --stage-min: 380px;
  }

  /* Nine stores need a fourth row, with room for two values each and for two sets of voters. */
  .stage-area.most {
    --stage-min: 440px;

    @media (max-width: 1180px) {
      --stage-min: 520px;
    }
  }

  /* The loop of a store stands upright where it lacks the width to lie flat. */
  @media (max-width: 1180px) {
    .stage-area:not(.most):has(> :global(.inside)) {
      --stage-min: 400px;
    }
  }

  .stage-area.two {
    min-height: calc(var(--stage-min) + 3rem);
    display: grid;
    grid-template: auto auto minmax(0, 1fr) / minmax(0, 1fr) minmax(0, 1fr);
    grid-template-areas:
      "difference difference"
      "first-title second-title"
      "first second";
  }

  :global(.playground) .stage-area.two {
    min-height: calc(var(--stage-min) + 7rem);
  }

  .stage-area.two > :global(:is(.stage, .inside)) {
    grid-area: first;
  }

  .hidden-note {
    padding: 0.45rem 0.9rem;
    border-top: 1px solid var(--line);
    background: var(--panel);
  }

  @media (max-width: 860px) {
    .stage-area {
      flex: none;
      height: var(--stage-height);
      contain: none;
      --stage-height: max(min(100vw, 48dvh), var(--stage-min) * var(--zoom));
    }

    .stage-area.two {
      grid-template: auto auto var(--stage-height) auto var(--stage-height) / minmax(0, 1fr);
      grid-template-areas: "difference" "first-title" "first" "second-title" "second";
      height: auto;
    }
  }
</style>
