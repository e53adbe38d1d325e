<!-- What has become of the user's changes, each with its way back. -->
<script lang="ts">
  import { tick } from "svelte";
  import { t } from "../../../i18n";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import type { KeyWrite, KeyWrites } from "./keyWrites.svelte";

  const { writes, canWrite }: { writes: KeyWrites; canWrite: boolean } = $props();
  const id = $props.id();
  let list: HTMLElement | undefined = $state();
  /** The run was paused, and plays only until the writes have ended. */
  let playsForWrites = $state(false);

  $effect(() => {
    if (!playsForWrites || writes.waiting.length > 0) return;
    playsForWrites = false;
    playback.pause();
  });

  /** For when the control that has the focus is about to disappear. */
  export async function focus(): Promise<void> {
    await tick();
    list?.focus();
    list?.scrollTo(0, 0);
  }

  function play(): void {
    playsForWrites = true;
    playback.play();
    void focus();
  }

  function undo(write: KeyWrite): void {
    void writes.undo(write);
    void focus();
  }
</script>

<div bind:this={list} class={["writes", { filled: writes.all.length > 0 }]} tabindex="-1" aria-live="polite">
  {#if writes.waiting.length > 0 && !onScreen.playing}
    <p>
      <span class="wait">{t("The run is paused, and a write needs time to pass.")}</span>
      {#if onScreen.can(Capability.PLAY)}<button class="btn" type="button" onclick={play}>{t("Play until it is done")}</button>{/if}
    </p>
  {/if}
  {#each writes.all as write, at (write)}
    <p>
      <span id="{id}-{at}" class={{ bad: write.state === "bad", wait: write.state === "unsure" }}>{write.sentence}</span>
      {#if canWrite && (write.canUndo || write.canRetry)}
        <button class="btn" type="button" aria-describedby="{id}-{at}" onclick={() => undo(write)}>
          {write.canUndo ? t("Undo") : t("Try again")}
        </button>
      {/if}
    </p>
  {/each}
</div>

<style>
  .writes {
    flex: none;
    max-height: 8.5rem;
    overflow-y: auto;
    border-radius: 0.55rem;
  }

  .filled {
    padding: 0.25rem 0.35rem 0.25rem 0.7rem;
    border: 1px solid var(--line-strong);
  }

  p {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 0.6rem;
    min-height: 2.6rem;
    overflow-wrap: anywhere;
  }
</style>
