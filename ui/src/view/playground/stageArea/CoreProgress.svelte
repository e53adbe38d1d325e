<!-- Lies over the stage while the user waits for the core, so that nothing moves when it comes or goes. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { coreStatus } from "../../session/coreStatus.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";

  const isEmpty = $derived(onScreen.cluster.stores.length === 0);
</script>

<!-- Screen readers announce the sentence once. They read the percentage only on request. -->
<div class={["place", { empty: isEmpty }]}>
  <div class={{ panel: coreStatus.showsProgress }}>
    <p id="core-progress" aria-live="polite">
      {#if coreStatus.showsProgress}
        {t("Waiting for the simulation to download…")}
      {:else if onScreen.condition.kind === "loading" && !coreStatus.problem}
        {contributions.words.starting}
      {/if}
    </p>
    {#if coreStatus.showsProgress}
      <progress aria-labelledby="core-progress" max="100" value={coreStatus.percent}></progress>
      <span aria-hidden="true">{coreStatus.percent}%</span>
    {/if}
  </div>
</div>

<style>
  .place {
    position: absolute;
    inset: 0.5rem;
    display: grid;
    place-items: start end;
    color: var(--muted);
    pointer-events: none;
  }

  /* On a narrow stage, no corner is free of stores. */
  @media (max-width: 640px) {
    .place {
      place-items: end center;
    }
  }

  .empty {
    place-items: center;
  }

  .panel {
    display: grid;
    grid-template-columns: 1fr 4.5ch;
    align-items: center;
    gap: 0.2rem 0.5rem;
    padding: 0.5rem 0.9rem;
    border: 1px solid var(--line);
    border-radius: 0.5rem;
    background: var(--panel);
    color: var(--text);
    /* On a fast network, it is gone before it is seen. */
    animation: appear 0s 0.4s backwards;
  }

  @keyframes appear {
    from {
      opacity: 0;
    }
  }

  p {
    grid-column: 1 / -1;
  }

  progress {
    accent-color: var(--link);
  }

  span {
    font-variant-numeric: tabular-nums;
    text-align: end;
  }
</style>
