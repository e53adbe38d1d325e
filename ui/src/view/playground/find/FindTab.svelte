<!-- The progress of the search, and its result. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { say, t, tn } from "../../../i18n";
  import { bugDescriptions } from "../../../model/words/describe/plantedBugs";
  import { formatSeconds, joinSentences } from "../../../model/words/format";
  import { ruleOf } from "../../../model/words/rules/figure2";
  import { dialogs } from "../../session/dialogs.svelte";
  import { focusTab } from "../../session/focusTab";
  import { panels } from "../../session/panels.svelte";
  import { finder, millisFor } from "./finder.svelte";
  import FoundCommands from "./FoundCommands.svelte";

  /** Below this, the run before the search takes most of its time. */
  const slowRunsPerSecond = 10;

  const { asked, state, runs } = $derived(finder);
  const ruledOut = $derived(asked?.bug === undefined ? asked?.question?.ruledOut : undefined);
  const isBusy = $derived(state.kind === "loading" || state.kind === "searching");
  const isSlow = $derived(state.kind === "none" && runs < (slowRunsPerSecond * millisFor(asked!)) / 1000 && asked!.start!.nowMicros > 0n);

  /** It changes only with the state, because screen readers say it. */
  const status = $derived.by(() => {
    const provesNothing = t("That does not prove that it cannot happen.");
    switch (state.kind) {
      case "loading":
        return t("Loading…");
      case "searching":
        return state.soFar ? t("Found. Looking for a shorter way…") : t("Searching…");
      case "stopped":
        return joinSentences([tn(runs, "Stopped after {count} run.", "Stopped after {count} runs."), provesNothing]);
      case "none":
        return joinSentences([tn(runs, "Nothing was found in {count} run.", "Nothing was found in {count} runs."), provesNothing]);
      case "failed":
        return state.sentence();
      case "found":
        if (state.find.commands.length > 0)
          return tn(state.find.commands.length, "It takes {count} command.", "It takes {count} commands.");
        return state.find.run!.nowMicros === state.find.startMicros ? t("It is true already.") : t("It happens without any command.");
    }
  });

  const againLabel = $derived.by(() => {
    if (finder.isElsewhere) return t("Search in this run");
    if (state.kind === "failed") return t("Try again");
    return state.kind === "found" ? t("Find another") : t("Search on");
  });

  /** The button that was pressed is about to go. */
  function act(action: () => unknown): void {
    focusTab("find");
    action();
  }

  function close(): void {
    finder.close();
    focusTab(panels.tab);
  }
</script>

{#if asked}
  <section aria-labelledby="find-title">
    <div class="head">
      <h2 id="find-title">{asked.title()}</h2>
      {#if isBusy}
        <button class="quiet" type="button" onclick={() => act(() => finder.stop())}>{t("Stop")}</button>
      {:else if state.kind === "found" && !finder.isShown}
        <button class="quiet" type="button" onclick={() => act(() => finder.show())}>{t("Show it")}</button>
      {:else if state.kind === "failed" ? state.mayRetry : asked.start || state.kind !== "found"}
        <button class="quiet" type="button" onclick={() => act(() => finder.searchAgain())}>
          {againLabel}
        </button>
      {/if}
      <button class="quiet" type="button" aria-label={t("Close the search")} title={t("Close the search")} onclick={close}>
        <X aria-hidden="true" />
      </button>
    </div>
    {#if asked.text && state.kind !== "found"}<p class="mono muted" translate="no">find {asked.text}</p>{/if}
    <p>
      <span role="status" class={{ bad: state.kind === "failed" }}>{status}</span>
      {#if state.kind === "searching"}
        <span class="muted">
          {state.soFar
            ? tn(state.soFar.commands.length, "{count} command so far", "{count} commands so far")
            : tn(runs, "{count} run tried", "{count} runs tried")}
        </span>
      {:else if state.kind === "found" && state.find.unfinished}
        <span class="muted">{t("You stopped the search, so some of them may not be needed.")}</span>
      {:else if state.kind === "found" && asked.bug !== undefined}
        <span class="muted">{bugDescriptions[asked.bug].effect}</span>
      {/if}
    </p>
    {#if isBusy}
      {#if state.kind === "searching" && !state.soFar}
        <progress aria-label={t("Time of the search")} max={millisFor(asked)} value={state.millis}></progress>
      {:else}
        <progress aria-label={t("Time of the search")}></progress>
      {/if}
    {/if}
    {#if state.kind === "found"}<FoundCommands find={state.find} {asked} />{/if}
    {#if finder.isElsewhere}
      <p class="muted">{t("This search began in an earlier run, and has that run’s settings and rules.")}</p>
    {/if}
    {#if ruledOut && state.kind !== "found"}
      <p>{t("Raft rules this out. The paper’s Figure 3 guarantees:")} <b>{say(ruleOf(ruledOut.property).statement)}</b></p>
      <p>
        <button class="btn" type="button" onclick={() => act(() => finder.answer(asked.question!, ruledOut.change))}>
          {t("Search with a changed rule: {name}", { name: bugDescriptions[ruledOut.change].name })}
        </button>
      </p>
    {/if}
    {#if isSlow}
      <p class="muted">
        {t("Each try first repeats your run up to {time}. In a new run, the search is faster.", {
          time: formatSeconds(Number(asked.start!.nowMicros)),
        })}
      </p>
    {/if}
    {#if !isBusy}<p><button class="as-link" type="button" onclick={() => (dialogs.find = true)}>{t("Ask something else")}</button></p>{/if}
  </section>
{/if}

<style>
  section {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 0.3rem;
    overflow-wrap: anywhere;
  }

  .head {
    display: flex;
    align-items: center;
    margin-block: -0.2rem;
  }

  h2 {
    flex: 1;
    margin: 0;
    color: var(--text);
  }

  progress {
    width: 100%;
    accent-color: var(--link);
  }

  .btn {
    height: auto;
    text-align: left;
    white-space: normal;
  }
</style>
