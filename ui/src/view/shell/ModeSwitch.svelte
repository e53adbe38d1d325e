<!-- Chooses what the page shows: lessons, a simulation, a live cluster or a recording. -->
<script lang="ts">
  import { isStaticSite } from "../../source/staticSite";
  import { sourceSwitcher } from "../live/sourceSwitcher.svelte";
  import type { Mode } from "../session/activeSource";
  import { session } from "../session/session.svelte";

  const modes: readonly { readonly mode: Mode; readonly name: string; readonly short: string }[] = [
    { mode: "learn", name: "Learn", short: "Learn" },
    { mode: "simulation", name: "Simulation", short: "Simulation" },
    { mode: "live", name: "Live cluster", short: "Live" },
    { mode: "recording", name: "Recording", short: "Recording" },
  ];
</script>

<div class="modes" role="group" aria-label="Source">
  {#each modes.filter(({ mode }) => mode !== "live" || !isStaticSite) as { mode, name, short } (mode)}
    <button type="button" aria-pressed={session.mode === mode} aria-label={name} onclick={() => void sourceSwitcher.switchTo(mode)}>
      <span class="long" aria-hidden="true">{name}</span><span class="short" aria-hidden="true">{short}</span>
    </button>
  {/each}
</div>

<style>
  .modes {
    display: flex;
    flex: none;
    gap: 0.15rem;
  }

  button {
    min-height: 2.2rem;
    padding: 0.25rem 0.7rem;
    border: 0;
    border-radius: 0.5rem;
    background: none;
    color: var(--muted);
    font: inherit;
    cursor: pointer;
    white-space: nowrap;
  }

  button:hover {
    color: var(--text);
    background: var(--hover);
  }

  button[aria-pressed="true"] {
    color: var(--text);
    background: var(--raised);
  }

  .short {
    display: none;
  }

  @media (max-width: 640px) {
    .modes {
      flex: 1 0 70%;
      order: 1;
    }

    .modes button {
      flex: auto;
      padding-inline: 0.3rem;
    }

    .long {
      display: none;
    }

    .short {
      display: inline;
    }
  }
</style>
