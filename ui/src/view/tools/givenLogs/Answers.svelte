<!-- The three answers about given logs. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { formatList, formatSeries, toSentence } from "../../../model/words/format";
  import { nameRun, runsOfFate, wordSentences, type Analysis, type Fate, type EntryRun } from "../../../model/givenLogs/analysis";
  import type { judgeGuess, Verdict } from "../../../model/givenLogs/guess";
  import { wordSentence } from "../../../model/words/phrase";
  import "../../pictures/logTable/entryLooks.css";
  import "./fateLooks.css";

  interface Props {
    analysis: Analysis;
    verdicts: ReturnType<typeof judgeGuess>;
    /** Without entries: the history. */
    onwalk: (run?: EntryRun) => void;
    /** Asks about a cluster of that size. */
    onenlarge: (size: number) => void;
  }
  const { analysis, verdicts, onwalk, onenlarge }: Props = $props();
  const { servers, possible, history, reason, marked, largerCluster, candidates, electionNotes, entries } = $derived(analysis);
  const winners = $derived(servers.filter((_, at) => candidates[at]?.canWin).map(({ name }) => name));
  const fates: readonly (readonly [Fate, string])[] = $derived([
    ["safe", t("Safe: every future leader has them")],
    ["open", t("Open: only some future leaders have them")],
    ["doomed", t("Doomed: no future leader has them")],
  ]);
</script>

{#snippet guessed(verdict: Verdict | undefined)}
  {#if verdict}<p class={verdict.isRight ? "good" : "bad"}>{verdict.text}</p>{/if}
{/snippet}

<section>
  <h2>{t("Can this arise?")}</h2>
  {@render guessed(verdicts.possible)}
  <p aria-live="polite">
    {#if possible === null}
      <b>{t("Undecided.")}</b> {wordSentences(reason)}
    {:else if !possible}
      <b class="bad">{largerCluster ? wordSentence(largerCluster.text) : t("No.")}</b> {wordSentences(reason)}
    {:else}
      <b>{t("Yes.")}</b>
      {#if history.length > 0}
        <button class="as-link" type="button" onclick={() => onwalk()}>
          {tn(history.length, "Step through a history of {count} election", "Step through a history of {count} elections")}
        </button>
      {/if}
    {/if}
  </p>
  {#if possible === false}
    {#if marked.length > 0}<p class="muted">{t("The table marks the entries that this is about.")}</p>{/if}
    {#if largerCluster}
      <button class="as-link" type="button" onclick={() => onenlarge(largerCluster.size)}>
        {t("Ask about {count} servers", { count: largerCluster.size })}
      </button>
    {/if}
  {:else if candidates.length === 0}
    <p class="muted">{t("The other questions have no answer while a log is unknown.")}</p>
  {/if}
</section>

{#if candidates.length > 0}
  <section>
    <h2>{t("Who can win the next election?")}</h2>
    {@render guessed(verdicts.winners)}
    <p><b>{winners.length > 0 ? formatList(winners) : t("Nobody: a majority is not up.")}</b></p>
    <ul>
      {#each candidates as { canWin, text, refusals }, at (at)}
        <li class={{ muted: !canWin }}>
          {#if refusals.length === 0}
            <p class="plain">{wordSentence(text)}</p>
          {:else}
            <details>
              <summary>{wordSentence(text)}</summary>
              {#each refusals as refusal, voter (voter)}<p>{wordSentence(refusal)}</p>{/each}
            </details>
          {/if}
        </li>
      {/each}
    </ul>
    {#if electionNotes.length > 0}<p class="muted">{wordSentences(electionNotes)}</p>{/if}
  </section>
{/if}

{#if entries.length > 0}
  <section>
    <h2>{t("What becomes of each entry?")}</h2>
    {@render guessed(verdicts.safeIndex)}
    <dl>
      {#each fates as [fate, meaning] (fate)}
        {const runs = $derived(runsOfFate(analysis, fate))}
        <dt><i class="log-box entry fate-{fate}"></i><b>{meaning}</b></dt>
        {#if runs.length === 0}
          <dd class="muted">{t("None.")}</dd>
        {:else if fate !== "open"}
          <dd>{toSentence(formatSeries(runs.map((run) => nameRun(run, servers))))}</dd>
        {:else}
          {#each runs as run (run.last)}
            <dd>
              {toSentence(nameRun(run, servers))}
              <button
                class="as-link"
                type="button"
                aria-label={t("Show me {entries}", { entries: nameRun(run, servers) })}
                onclick={() => onwalk(run)}
              >
                {t("Show me")}
              </button>
            </dd>
          {/each}
        {/if}
      {/each}
    </dl>
    <p class="muted">{t("Only safe entries can have been committed already.")}</p>
  </section>
{/if}

<style>
  section {
    overflow-wrap: anywhere;
  }

  h2 {
    margin-bottom: 0.15rem;
  }

  summary {
    cursor: pointer;
  }

  .plain,
  details p {
    padding-left: 1.05em;
  }

  details p {
    color: var(--text);
    margin-left: 0.8rem;
  }

  dt {
    display: flex;
    align-items: center;
    gap: 0.4rem;
    margin-top: 0.25rem;
  }

  dd {
    padding-left: 1.5rem;
  }

  i {
    --tint: var(--muted);
    flex: none;
    width: 1.1rem;
    height: 1.1rem;
  }

  b {
    font-weight: 600;
  }
</style>
