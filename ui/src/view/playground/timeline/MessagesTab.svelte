<!-- The messages between stores: those of the latest election or command, or all over time. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import { chartContent } from "./chartContent.svelte";
  import { messagesView } from "./chart/messagesView.svelte";
  import SelectionLink from "./SelectionLink.svelte";

  const { isTimeline } = $derived(messagesView);
  const content = chartContent(() => isTimeline);
  let height = $state(0);
</script>

<div class="messages-tab">
  <div class="button-row">
    <button class="quiet" type="button" onclick={() => messagesView.choose(!isTimeline)}>
      {isTimeline ? t("Show diagram") : t("Show timeline")}
    </button>
    <SelectionLink />
  </div>
  <div bind:offsetHeight={height}>
    <LazyComponent wanted={isTimeline} load={() => import("./messages/MessageDiagram.svelte")}>
      {#snippet children(MessageDiagram)}<MessageDiagram {...content()} />{/snippet}
    </LazyComponent>
    <LazyComponent wanted={!isTimeline} load={() => import("./exchange/ExchangeDiagram.svelte")}>
      {#snippet children(ExchangeDiagram)}
        {const { eventLog, run, cluster } = $derived(content())}
        <ExchangeDiagram {eventLog} {run} {cluster} {height} />
      {/snippet}
    </LazyComponent>
  </div>
</div>

<style>
  /* A chart has margins of its own. */
  .messages-tab {
    display: grid;
    grid-template: auto minmax(140px, 1fr) / 100%;
    height: calc(100cqh + 1rem);
    margin: -0.5rem -1rem;
  }

  .button-row {
    padding-inline: 0.5rem;
  }
</style>
