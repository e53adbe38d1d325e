<!--
  The row below the stage, in which the page answers the user. Its height is fixed, so that the
  stage stays as it is. On a phone it keeps a gap, in which the page's grid has the notices.
-->
<script lang="ts">
  import { onDestroy, type Snippet } from "svelte";
  import { noticeRoom } from "../shell/noticeRoom.svelte";

  const { children }: { children: Snippet } = $props();

  onDestroy(() => (noticeRoom.widthInRow = undefined));
</script>

<div class="replies">
  {#if noticeRoom.sizeInRow === "open"}
    <div class="for-text" bind:offsetWidth={noticeRoom.widthInRow}></div>
  {:else if noticeRoom.sizeInRow === "bell"}
    <div class="for-bell"></div>
  {/if}
  {@render children()}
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
</style>
