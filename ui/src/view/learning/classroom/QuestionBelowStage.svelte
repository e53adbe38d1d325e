<!-- On a page that scrolls, a question among the notices would cover the stores that it is about. -->
<script lang="ts">
  import { onScreen } from "../../session/onScreen.svelte";
  import { classroom } from "./classroom.svelte";
  import OwnQuestion from "./OwnQuestion.svelte";
  import { questionText } from "./voteQuestion";

  const own = $derived(classroom.role ? classroom.question?.own : undefined);
  const text = $derived(own && questionText(own));
  /** The stage has its height once it has its stores. */
  const hasStores = $derived(onScreen.cluster.stores.length > 0);
</script>

{#if own}
  {#key `${text} ${hasStores} ${classroom.question?.open}`}
    <div class="beginning" {@attach (element) => element.scrollIntoView({ block: "nearest" })}></div>
  {/key}
  <div class="below-stage"><OwnQuestion /></div>
{/if}

<style>
  /* The question and its first answers come into view. */
  .beginning {
    scroll-margin-bottom: calc(var(--covered-height) + 12rem);
  }
</style>
