<!-- The three uses of the page: the playground, lessons, and a live cluster. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { formatRoute, lessonRoute, ownRun, type Route } from "../../../model/navigation/route";
  import { isStaticSite } from "../../../source/staticSite";
  import { router } from "../../session/navigation/router.svelte";
  import { contributions } from "../../session/contributions.svelte";

  const places = $derived([
    { kind: "playground", name: t("Playground"), open: () => go(shown === "playground" ? ownRun : router.playground) },
    { kind: "learn", name: t("Learn"), open: () => go(lessonRoute()) },
    { kind: "live", name: t("Live cluster"), open: () => shown !== "live" && go({ kind: "live" }) },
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
    display: grid;
    grid-auto-flow: column;
  }
</style>
