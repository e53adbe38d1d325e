<!-- Chooses what the page shows: lessons, a simulation, a live cluster, or logs and recordings. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { formatRoute, lessonRoute, ownRun, type Route } from "../../../model/navigation/route";
  import { isStaticSite } from "../../../source/staticSite";
  import { router } from "../../session/navigation/router.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { extensions } from "../../session/extensions";

  const places = $derived([
    { kind: "learn", name: t("Learn"), open: () => go(lessonRoute()) },
    { kind: "playground", name: t("Simulation"), open: () => go(shown === "playground" ? ownRun : router.playground) },
    { kind: "live", name: t("Live cluster"), open: () => shown !== "live" && go({ kind: "live" }) },
    { kind: "recording", name: t("Explain logs"), open: () => (dialogs.files = !extensions.isHeld()) },
  ].filter(({ kind }) => kind !== "live" || !isStaticSite));
  const shown = $derived(router.route.kind === "class" ? "live" : router.route.kind);

  const go = (route: Route) => (formatRoute(route) === formatRoute(router.route) ? router.stay() : void router.navigate(route));
</script>

<div class="modes" role="group" aria-label={t("Source")}>
  {#each places as { kind, name, open } (kind)}
    <button type="button" aria-pressed={shown === kind && !contributions.activity.test} onclick={open}>
      {name}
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

  :global([popover]) .modes {
    flex-direction: column;
  }
</style>
