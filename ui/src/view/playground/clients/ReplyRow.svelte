<!--
  The row below the stage, in which the page answers the user. Its height is fixed, so that the
  stage stays as it is. On a phone it keeps a gap, in which the page's grid has the notices.
  An open notice hides the replies, unless a reply has the class needs-user.
-->
<script lang="ts">
  import { onDestroy, type Snippet } from "svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { noticeRoom } from "../../session/shell/noticeRoom.svelte";

  interface Props {
    /** The error that the children show, if any. */
    error: string;
    children: Snippet;
  }
  const { error, children }: Props = $props();

  const Chooser = $derived(contributions.of("chooser"));
  /** On a phone, the user has tapped elsewhere since. A long error then gives back the room that it took. */
  let isErrorRead = $state(false);

  $effect(() => {
    if (error) isErrorRead = false;
  });

  onDestroy(() => (noticeRoom.widthInRow = undefined));
</script>

<svelte:window onclickcapture={() => (isErrorRead = arrangement.hasSheets && error !== "")} onsubmitcapture={() => (isErrorRead = false)} />

<div class={["replies", { guided: contributions.activity.guided }]}>
  {#if noticeRoom.sizeInRow === "open"}
    <div class="for-text" bind:offsetWidth={noticeRoom.widthInRow}></div>
  {:else if noticeRoom.sizeInRow === "bell"}
    <div class="for-bell"></div>
  {/if}
  <div class={["answers", { refuses: error && !isErrorRead, "beside-notice": noticeRoom.sizeInRow === "open" }]}>
    {@render children()}
  </div>
  <Chooser />
</div>

<style>
  .replies {
    position: relative;
    display: flex;
    flex: none;
    align-items: center;
    height: var(--replies-height);
    padding-inline: 0.4rem;
  }

  .for-text,
  .for-bell {
    margin-left: -0.4rem;
  }

  .for-text {
    flex: 1;
  }

  .for-bell {
    flex: 0 0 var(--bell-width);
  }

  .answers {
    position: relative;
    z-index: 4;
    display: grid;
    flex: 1;
    grid-template-columns: minmax(0, 1fr) auto;
    column-gap: 1rem;
    align-content: safe center;
    align-items: center;
    align-self: flex-end;
    min-height: 100%;
    max-height: 100%;
    padding: 0 0.4rem;
    overflow: hidden auto;
    background: var(--panel);
    line-height: 1.2;
  }

  /* A long refusal reaches into the stage. The earlier answers stay open for longer, so the stage makes room for them. */
  .replies:has(> .answers > :global([aria-expanded="true"])) {
    height: auto;
    min-height: var(--replies-height);
  }

  .refuses,
  .answers:has(> :global([aria-expanded="true"])) {
    max-height: 25dvh;
    padding-block: 0.1rem;
  }

  /* A phone's row is narrow. With this, most refusals fit into it. */
  :global(.sheets) .refuses > :global(:is(ol, [aria-expanded])) {
    display: none;
  }

  /* A notice is newer than a hint or an outcome, and takes its place. The buttons beside them stay. */
  .beside-notice:not(:has(:global(.needs-user))) {
    flex: none;
    column-gap: 0;
    max-width: 7rem;
    padding: 0;

    :global(:is(p, .response:not(.visually-hidden))) {
      display: none;
    }
  }

  /* What still needs the user stays, just above the notice. */
  .beside-notice:has(:global(.needs-user)) {
    position: absolute;
    inset: auto 0 100%;
    padding-inline: 0.8rem;
  }

  .answers > :global(p) {
    grid-column-start: 1;
  }

  @container client (max-width: 58rem) {
    .answers {
      font-size: 0.925rem;
    }
  }

  /* A lesson on a phone needs the room for its picture. */
  :global(.stacked) .guided {
    height: auto;

    .answers {
      min-height: 0;
      max-height: 25dvh;
    }

    .answers > :global([aria-expanded="false"]:not(:focus)) {
      height: 0;
      overflow: hidden;
    }
  }
</style>
