<!-- Steps through a history or a future in the editor's table. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import type { WalkFrame } from "../../../model/givenLogs/walk";

  interface Props {
    frames: readonly WalkFrame[];
    at: number;
    onclose: () => void;
  }
  let { frames, at = $bindable(), onclose }: Props = $props();
  const isLast = $derived(at === frames.length - 1);
  let next: HTMLElement;

  /** Escape ends the walk, and leaves the dialog open. */
  function stopAtEscape(event: KeyboardEvent): void {
    if (event.key !== "Escape") return;
    event.preventDefault();
    event.stopPropagation();
    onclose();
  }

  $effect(() => {
    void frames;
    next.focus();
  });
</script>

<svelte:window onkeydowncapture={stopAtEscape} />

<section class="column" aria-label={frames[at].title}>
  <div class="button-row">
    <b>{frames[at].title}</b>
    <span class="muted">{t("{number} of {total}", { number: at + 1, total: frames.length })}</span>
    <button class="btn" type="button" aria-disabled={at === 0} onclick={() => (at = Math.max(0, at - 1))}>
      {tc("previous step of a lesson", "Back")}
    </button>
    <button class="btn primary" type="button" bind:this={next} onclick={() => (isLast ? onclose() : at++)}>
      {isLast ? t("Done") : tc("next step of a lesson", "Next")}
    </button>
    {#if !isLast}<button class="btn" type="button" onclick={onclose}>{t("Stop")}</button>{/if}
  </div>
  <p aria-live="polite">
    {frames[at].text}
    {#if frames[at].step}<span class="muted">{t("New entries are shaded.")}</span>{/if}
  </p>
</section>

<style>
  section {
    gap: 0.3rem;
    padding: 0.5rem 0.7rem;
    border-radius: 0.55rem;
    background: var(--raised);
    overflow-wrap: anywhere;
  }

  .button-row {
    align-items: center;
  }

  b + span {
    margin-right: auto;
  }

  [aria-disabled="true"] {
    color: var(--faint);
  }
</style>
