<!-- The stage, with its sentence above it and the commands below. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import { fromCore, t } from "../../../i18n";
  import { messagesOfRegion } from "../../../model/state/regions";
  import { toSentence } from "../../../model/words/format";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import CommandPanel from "../../playground/clients/CommandPanel.svelte";
  import ClusterMenu from "../../playground/cluster/ClusterMenu.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { choose, controls, selectOnStage } from "../../session/shell/controls.svelte";
  import CoreProgress from "../../playground/stageArea/CoreProgress.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import SentenceBar from "./SentenceBar.svelte";
  import ShownStage from "./ShownStage.svelte";

  /** children: what comes between the stage and the commands. */
  const { children }: { children: Snippet } = $props();

  const Beside = $derived(contributions.of("beside"));
  const BelowStage = $derived(contributions.of("belowStage"));
  const stores = $derived(onScreen.cluster.stores.length);
  const isPlayground = $derived(arrangement.layout === "playground");
  const isOpened = $derived(sharedSelection.opened > 0 && !onScreen.isInferred);
  /** What cannot be seen of another program's cluster, which takes no commands. */
  const hidden = $derived(onScreen.hello?.live?.hidden);
</script>

<main
  class="stage"
  aria-label={t("Stage")}
  aria-busy={contributions.activity.isOpening === true}
  data-messages-in-flight={messagesOfRegion(onScreen.cluster, onScreen.regionId).length}
>
  {#if isPlayground}
    <LazyComponent wanted load={() => import("../../playground/cluster/StoreList.svelte")}>
      {#snippet children(StoreList)}<StoreList onchoose={choose} onselect={selectOnStage} />{/snippet}
    </LazyComponent>
    <SentenceBar />
  {/if}
  <div class={["stage-area", { two: Beside, many: stores > 5, most: stores > 8 }]}>
    {#if !arrangement.isStageCovered}
      {#if isOpened}
        <LazyComponent wanted load={() => import("../../playground/stageArea/OpenedStore.svelte")} />
      {:else}
        <ShownStage />
      {/if}
      <Beside onchoose={choose} />
    {/if}
    <CoreProgress />
  </div>
  {#if arrangement.hasRoomBelowStage}<BelowStage />{/if}
  {@render children()}
  {#if hidden}
    <p class="hidden-note muted">{toSentence(fromCore(hidden))}</p>
  {:else if contributions.shows("commands")}
    <CommandPanel bind:this={controls.commandPanel}>
      {#if isPlayground}
        <ClusterMenu />
      {:else if arrangement.layout === "lesson" && !onScreen.lacks(Capability.READ)}
        <button
          class="quiet"
          type="button"
          aria-expanded={arrangement.reference === "commands"}
          onclick={() => arrangement.toggleReference("commands")}
        >
          {t("Commands")}
        </button>
      {/if}
    </CommandPanel>
  {/if}
</main>

<style>
  main {
    position: relative;
    display: flex;
    flex-direction: column;
  }

  /* --stage-min is the height at which all text has its full size. */
  .stage-area {
    position: relative;
    flex: 1;
    overflow: hidden auto;
    contain: size;
    --stage-min: 290px;
  }

  .many {
    --stage-min: 380px;
  }

  /* Nine stores need a fourth row, with room for two values each and for two sets of voters. */
  .most {
    --stage-min: 520px;
  }

  /* The loop of a store stands upright where it lacks the width to lie flat. */
  .stage-area:not(.most):has(> :global(.inside)) {
    --stage-min: 400px;
  }

  :global(.sheets) .stage-area > :global(.inside) {
    min-height: var(--stage-min);
  }

  .two {
    display: grid;
    grid-template:
      "first-title second-title" auto
      "first second" minmax(0, 1fr)
      / minmax(0, 1fr) minmax(0, 1fr);
  }

  .two > :global(:is(.stage, .inside)) {
    grid-area: first;
  }

  :global(.stacked) .stage-area {
    flex: none;
    height: var(--stage-height);
    --stage-height: max(min(100vw, 48dvh), var(--stage-min) * var(--zoom));
  }

  @media (max-width: 860px) {
    .two {
      grid-template:
        "first-title" auto
        "first" minmax(0, 1fr)
        "second-title" auto
        "second" minmax(0, 1fr)
        / 100%;
    }

    :global(.sheets) .two {
      display: flex;
      flex-direction: column;

      > :global(:is(.stage, .inside)),
      :global(.picture) {
        flex: 1 0 calc(var(--stage-min) - 70px);
        height: 0;
      }

      > :global(h2) {
        order: -1;
        flex: none;
        min-height: 0;
      }

      /* The second title stays in view with its buttons, and says that there is more below. */
      :global(.other > header) {
        position: sticky;
        z-index: 2;
        bottom: 0;
        flex: none;
        padding-block: 0;
        background: var(--panel);
      }
    }

    :global(.stacked) .two {
      height: calc(2 * var(--stage-height) + 6rem);
    }
  }

  .hidden-note {
    padding: 0.45rem 0.9rem;
    border-top: 1px solid var(--line);
    background: var(--panel);
  }

  /* The notices have the room above it. */
  :global(.sheets) .hidden-note {
    margin-top: var(--replies-height);
  }
</style>
