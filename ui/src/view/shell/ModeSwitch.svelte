<!-- Chooses what the page shows: lessons, a simulation, a live cluster, or logs and recordings. -->
<script lang="ts">
  import { formatRoute, lessonRoute, ownRun, type Route } from "../../model/route";
  import { isStaticSite } from "../../source/staticSite";
  import { router } from "../navigation/router.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { session } from "../session/session.svelte";

  const places = [
    { kind: "learn", name: "Learn", short: "Learn", open: () => go(lessonRoute()) },
    { kind: "playground", name: "Simulation", short: "Simulation", open: () => go(shown === "playground" ? ownRun : router.playground) },
    { kind: "live", name: "Live cluster", short: "Live", open: () => shown !== "live" && go({ kind: "live" }) },
    { kind: "recording", name: "Explain logs", short: "Explain logs", open: () => (dialogs.files = !session.isHeld()) },
  ].filter(({ kind }) => kind !== "live" || !isStaticSite);
  const shown = $derived(router.route.kind === "class" ? "live" : router.route.kind);

  const go = (route: Route) => (formatRoute(route) === formatRoute(router.route) ? router.stay() : void router.navigate(route));
</script>

<div class="modes" role="group" aria-label="Source">
  {#each places as { kind, name, short, open } (kind)}
    <button type="button" aria-pressed={shown === kind} aria-label={name} onclick={open}>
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
