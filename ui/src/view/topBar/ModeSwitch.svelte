<!-- Chooses what the page shows: lessons, a simulation, a live cluster, or logs and recordings. -->
<script lang="ts">
  import { t, tc } from "../../i18n";
  import { formatRoute, lessonRoute, ownRun, type Route } from "../../model/navigation/route";
  import { isStaticSite } from "../../source/staticSite";
  import { router } from "../navigation/router.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { extensions } from "../session/extensions";

  const places = $derived([
    { kind: "learn", name: t("Learn"), short: t("Learn"), open: () => go(lessonRoute()) },
    { kind: "playground", name: t("Simulation"), short: t("Simulation"), open: () => go(shown === "playground" ? ownRun : router.playground) },
    { kind: "live", name: t("Live cluster"), short: tc("short for Live cluster", "Live"), open: () => shown !== "live" && go({ kind: "live" }) },
    { kind: "recording", name: t("Explain logs"), short: t("Explain logs"), open: () => (dialogs.files = !extensions.isHeld()) },
  ].filter(({ kind }) => kind !== "live" || !isStaticSite));
  const shown = $derived(router.route.kind === "class" ? "live" : router.route.kind);

  const go = (route: Route) => (formatRoute(route) === formatRoute(router.route) ? router.stay() : void router.navigate(route));
</script>

<div class="modes" role="group" aria-label={t("Source")}>
  {#each places as { kind, name, short, open } (kind)}
    <button type="button" aria-pressed={shown === kind && !contributions.activity.test} aria-label={name} onclick={open}>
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
    border-radius: 0.5rem;
    color: var(--muted);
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
