<!-- Checks each listed lesson that is not built in, one after the other. -->
<script lang="ts">
  import { onMount } from "svelte";
  import { msg, t, tn } from "../../../i18n";
  import { checkInBackground } from "../../../lesson/backgroundCheck";
  import { isBuiltIn } from "../../../lesson/builtIn";
  import type { CatalogItem } from "../../../lesson/catalog";
  import type { CheckedLesson } from "../../../lesson/checkLesson";
  import { loadIncluded } from "../../../lesson/includeSteps";
  import { parseLesson } from "../../../lesson/parseLesson";
  import { formatRoute, lessonRoute } from "../../../model/navigation/route";
  import { onScreen } from "../../session/onScreen.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import { fetchLesson, learn } from "./learn.svelte";
  import LessonCheck from "./LessonCheck.svelte";

  interface Result {
    readonly item: CatalogItem;
    readonly check: CheckedLesson | Error;
  }

  let results = $state.raw<readonly Result[]>([]);
  let isDone = $state(false);
  const failed = $derived(results.filter(({ check }) => check instanceof Error || check.mistakes.length > 0));

  /** Resolves with null for a built-in lesson. */
  async function checkListed({ name }: CatalogItem, signal: AbortSignal): Promise<Result["check"] | null> {
    const loaded = await fetchLesson(name);
    if (typeof loaded === "string") return new Error(loaded || t("Its file is missing."));
    if (isBuiltIn(loaded.text)) return null;
    await loadIncluded(loaded.text, fetchLesson);
    return checkInBackground(parseLesson(loaded.text), signal).catch((error: Error) => error);
  }

  async function checkAll(signal: AbortSignal): Promise<void> {
    for (const item of learn.items) {
      const check = await checkListed(item, signal);
      if (signal.aborted) return;
      if (check) results = [...results, { item, check }];
    }
    isDone = true;
  }

  onMount(() => void checkAll(onScreen.signal));
</script>

<div class="checks">
  <h2>{t("Check of your lessons")}</h2>
  <p role="status">
    {#if learn.error || learn.listProblem}
      <span class="bad">{learn.error || learn.listProblem}</span>
    {:else if !isDone}
      {t("Checking your lessons…")}
    {:else if results.length === 0}
      <Rich message={msg("This page has only the built-in lessons. Add yours with <code>raftplay serve --lessons FOLDER</code>.")} />
    {:else}
      {tn(results.length, "One lesson was checked.", "{count} lessons were checked.")}
      {failed.length === 0 ? t("No mistake was found.") : tn(failed.length, "One needs your attention.", "{count} need your attention.")}
    {/if}
  </p>
  {#each results as { item, check } (item)}
    <section aria-label={item.title}>
      <h3><a class="as-link" href={formatRoute(lessonRoute(item.name))}>{item.title}</a></h3>
      <LessonCheck {check} />
    </section>
  {/each}
</div>

<style>
  .checks {
    height: 100%;
    overflow: auto;
    padding: 2.2rem max(1.2rem, calc(50% - 24rem)) 3rem;
    font-size: 1.15rem;
  }

  h2 {
    color: var(--text);
    font-size: 2rem;
    letter-spacing: -0.02em;
  }

  h3 {
    margin: 1.6rem 0 0;
    font-size: 1.15rem;
  }
</style>
