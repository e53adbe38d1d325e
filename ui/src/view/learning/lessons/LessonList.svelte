<!-- All lessons by chapter, and the challenges. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import { msg, t } from "../../../i18n";
  import type { CatalogItem } from "../../../lesson/catalog";
  import { editorRoute, formatRoute } from "../../../model/navigation/route";
  import { openFiles } from "../../session/navigation/openFiles";
  import { followWork } from "../../session/workState";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import { learn, loadDrafts } from "./learn.svelte";

  const finished = $derived(new Set(learn.progress.finished));
  const started = $derived(finished.size > 0 || learn.progress.at !== null);
  const next = $derived(learn.course.find((i) => i.name === learn.progress.at?.name && !finished.has(i.name)) ?? learn.nextUnfinished);

  let hasDraft = $state(false);
  $effect(() => {
    followWork();
    void loadDrafts().then((drafts) => (hasDraft = drafts.length > 0));
  });

  let chooser: HTMLInputElement | undefined = $state();

  function openChosen(): void {
    const files = [...(chooser?.files ?? [])];
    chooser!.value = "";
    if (files.length > 0) void openFiles(files);
  }

  function numberOf({ name }: CatalogItem): number {
    const numberIn = (items: readonly CatalogItem[]) => items.findIndex((item) => item.name === name) + 1;
    return numberIn(learn.numbered) || numberIn(learn.catalog!.challenges);
  }

  function open(item: CatalogItem): void {
    learn.chosenChapter = learn.catalog!.chapters.find(({ lessons }) => lessons.includes(item))?.lessons ?? [];
    void learn.open(item.name, learn.progress.at?.name === item.name ? learn.progress.at.step : 0);
  }
</script>

{#snippet lesson(item: CatalogItem)}
  <li>
    <button type="button" class={{ next: item === next }} onclick={() => open(item)}>
      <span class="muted number">{numberOf(item) || ""}</span>
      <span class="title">{item.title}</span>
      {#if finished.has(item.name)}<Check aria-label={t("Finished")} />{:else}<span class="muted">{learn.progress.seen.includes(item.name) ? t("seen, not solved") : item.note}</span>{/if}
    </button>
  </li>
{/snippet}

<div class="list">
  <div class="intro">
    <h2>{t("Learn Raft")}</h2>
    <p>{t("Several computers keep the same data, and none of it is lost when one of them fails. Find out how: predict what happens, then break a real cluster.")}</p>
    {#if next}<button class="btn primary" type="button" onclick={() => open(next)}>{started ? t("Continue: {title}", { title: next.title }) : t("Start")}</button>{/if}
    <LazyComponent wanted load={() => import("./HomeworkList.svelte")} />
    {#if hasDraft}<p><a class="as-link" href={formatRoute(editorRoute())}>{t("Continue your draft")}</a></p>{/if}
    {#if learn.error || learn.listProblem}<p class="bad" role="alert">{learn.error || learn.listProblem}</p>{/if}
  </div>
  {#if learn.catalog}
    <section aria-label={t("Lessons")}>
      <div class="chapters" role="list" aria-label={t("Lessons")}>
        {#each learn.catalog.chapters as chapter (chapter)}
          <div role="listitem" class="chapter">
            <h3>{chapter.title}</h3>
            <ol aria-label={chapter.title}>{#each chapter.lessons as item (item)}{@render lesson(item)}{/each}</ol>
          </div>
        {/each}
      </div>
    </section>
    <section class="challenges">
      <h3 id="challenges">{t("Challenges")}</h3>
      <p class="muted">{t("Can you do it with fewer commands than the best known solution?")}</p>
      <ol aria-labelledby="challenges">{#each learn.catalog.challenges as item (item)}{@render lesson(item)}{/each}</ol>
    </section>
  {/if}
  <section class="challenges intro">
    <h3>{t("Then write your own")}</h3>
    <p><Rich message={msg("Write a Raft in any language, and run <code>raftplay test --open -- ./my-raft</code>. That tests it under faults, and shows its first mistake on the stage. The manual has a skeleton to start from, in <code>docs/own-raft.md</code>. For the Raft lab of MIT's 6.5840, run <code>raftplay lab</code>.")} /></p>
  </section>
  <p class="own muted">
    {t("To write a lesson, do something in the playground, and then choose “Make a lesson” in the menu.")}
  </p>
  <p class="own muted">
    <Rich message={msg("<choose>Open a lesson of your own</choose>, or drop its Markdown file here. The page checks it for mistakes.")}>
      {#snippet choose(words: string)}<button class="as-link" type="button" onclick={() => chooser?.click()}>{words}</button>{/snippet}
    </Rich>
    <input bind:this={chooser} type="file" accept=".md,.markdown,image/*" multiple hidden onchange={openChosen} />
  </p>
</div>

<style>
  p {
    margin-block: 1em;
  }

  .list {
    height: 100%;
    overflow: auto;
    padding: 2.2rem max(1.2rem, calc(50% - 34rem)) 3rem;
    font-size: 1.15rem;
  }

  .intro {
    max-width: 40rem;
    margin-bottom: 2rem;
  }

  h2 {
    color: var(--text);
    margin: 0 0 0.5rem;
    font-size: 2rem;
    letter-spacing: -0.02em;
  }

  .btn {
    white-space: normal;
    font-size: 1.15rem;
  }

  h3 {
    margin: 0 0 0.5rem;
    font-size: 1.15rem;
  }

  .chapters {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 22rem), 1fr));
    gap: 1.8rem 2rem;
  }

  .challenges {
    margin-top: 2.4rem;
  }

  .own {
    margin: 2.4rem 0 0;
    font-size: 1rem;
  }

  .own + .own {
    margin-top: 0.6rem;
  }

  .challenges ol {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 22rem), 1fr));
    column-gap: 2rem;
  }

  li button {
    display: flex;
    align-items: center;
    gap: 0.8rem;
    width: 100%;
    padding: 0.45rem 0.6rem;
    border-radius: 0.5rem;
    text-align: left;
  }

  li button:hover,
  .next {
    background: var(--raised);
  }

  .number {
    min-width: 2ch;
    text-align: right;
  }

  .title {
    flex: 1;
  }

  li .muted {
    flex: none;
    font-size: 1rem;
  }

  li :global(svg) {
    flex: none;
    width: 1.2rem;
    height: 1.2rem;
    color: var(--good);
  }
</style>
