<!-- The logs as text and as a table, and the answers about them. -->
<script lang="ts">
  import { tick } from "svelte";
  import { t, tc } from "../../../i18n";
  import { toSentence } from "../../../model/words/format";
  import { lookUpEntries, wordSentences, type Analysis, type EntryRun, type Place, type Server } from "../../../model/givenLogs/analysis";
  import { figures } from "../../../model/givenLogs/figures";
  import { judgeGuess, noGuess } from "../../../model/givenLogs/guess";
  import { newServer, withNextEntry, withUnknownServers } from "../../../model/givenLogs/logText";
  import { walkFutures, walkHistory } from "../../../model/givenLogs/walk";
  import { wordSentence } from "../../../model/words/phrase";
  import { saveTermsPicture } from "../export/termsFigure";
  import Answers from "./Answers.svelte";
  import CellTools from "./CellTools.svelte";
  import { draft } from "./draft.svelte";
  import GivenTable from "./GivenTable.svelte";
  import GuessForm from "./GuessForm.svelte";
  import Readings from "./Readings.svelte";
  import WalkBar from "./WalkBar.svelte";

  /** notice: why the logs on the stage were not taken. changes: names the run's changed rules; "" if it has none. */
  const { notice, changes }: { notice: string; changes: string } = $props();
  const id = $props.id();
  const serversMax = 9;
  const example = "S1: 1 1 2\nS2: 1 1 (down)\nS3: -";
  const { servers, analysis, problem } = $derived(draft);

  // A guess and a walk belong to one analysis, and end with it.
  let guess = $state(noGuess());
  let revealed = $state.raw<Analysis | null>(null);
  let walk = $state.raw<{ readonly analysis: Analysis; readonly run?: EntryRun; readonly opener: Element | null } | null>(null);
  let at = $state(0);
  let chosen = $state.raw<Place | null>(null);
  /** The text after the last key. */
  let typed = "";
  let answers: HTMLElement;
  let picture: HTMLElement;
  /** The user's last click or key went to the table. */
  let usesPicture = false;
  let addButton = $state<HTMLElement>();
  $effect(() => void (analysis && (guess = noGuess())));

  const shown = $derived(!draft.hidesAnswers || revealed === analysis ? analysis : null);
  const frames = $derived.by(() => {
    // After a click, the servers change before their answers come.
    if (!shown || walk?.analysis !== shown || shown.servers !== servers) return null;
    return walk.run ? walkFutures(shown, walk.run) : walkHistory(shown);
  });
  const selected = $derived(chosen && !frames && chosen.index <= (servers[chosen.server]?.log.length ?? -1) ? chosen : null);
  const findJudged = $derived(shown && lookUpEntries(shown));
  const selectedEntry = $derived(selected && findJudged?.(selected.index, servers[selected.server].log[selected.index - 1]));
  const message = $derived.by(() => {
    if (!problem) return draft.failure;
    const cause = wordSentence(problem.cause);
    return problem.line > 0 ? t("Line {line}: {cause}.", { line: problem.line, cause }) : toSentence(cause);
  });

  // In one column, the table is below the answers, and must not move when an edit in it changes their height.
  $effect.pre(() => {
    void [shown, guess];
    if (!usesPicture) return;
    const { top } = picture.getBoundingClientRect();
    void tick().then(() => picture?.closest("dialog")?.scrollBy(0, picture.getBoundingClientRect().top - top));
  });

  function noteInput({ target }: Event): void {
    usesPicture = picture.contains(target as Node);
  }

  function isMarked({ server, index }: Place, term: number): boolean {
    if (frames) return term === walk?.run?.first.term && index >= walk.run.first.index && index <= walk.run.last.index;
    return shown?.marked.some((cell) => cell.server === server && cell.index === index) ?? false;
  }

  function choose(place: Place): void {
    chosen = place;
    if (place.index > servers[place.server].log.length) change(place.server, withNextEntry(servers[place.server], servers));
  }

  function setTerm({ server, index }: Place, term: number): void {
    const { log } = servers[server];
    draft.setServers(servers.with(server, { ...servers[server], unknown: false, log: log.toSpliced(index - 1, 1, term) }));
  }

  function change(server: number, to: Server | null): void {
    draft.setServers(to ? servers.with(server, to) : servers.toSpliced(server, 1));
    if (!to) chosen = null;
    // The button that was pressed is gone with the selection.
    if (!selected) void tick().then(() => addButton?.focus());
  }

  function startWalk(run?: EntryRun): void {
    walk = { analysis: shown!, run, opener: document.activeElement };
    at = 0;
  }

  async function endWalk(): Promise<void> {
    const opener = walk?.opener;
    walk = null;
    await tick();
    (opener instanceof HTMLElement && opener.isConnected ? opener : addButton)?.focus({ preventScroll: true });
  }

  /** The browser knows only what was typed, and would apply that to a text which a button has replaced. */
  function undoReplacement(event: InputEvent | KeyboardEvent): void {
    const isUndo = "key" in event ? event.key === "z" && (event.ctrlKey || event.metaKey) : event.inputType === "historyUndo";
    if (!isUndo || draft.text === typed) return;
    event.preventDefault();
    draft.undo();
  }

  function undo(): void {
    draft.undo();
    if (draft.replaced.length === 0) answers.focus({ preventScroll: true });
  }

  /** The button that was pressed is gone with the old answers. */
  function replaceText(replace: () => void): void {
    replace();
    answers.focus({ preventScroll: true });
  }

  function reveal(): void {
    revealed = analysis;
    answers.focus();
  }
</script>

<svelte:window onpointerdowncapture={noteInput} onkeydowncapture={noteInput} />

<div class="editor">
  <div class="column">
    <label for={id}>{t("Type or paste a line for each server, with the term of each entry.")}</label>
    {#if notice}<p class="bad" role="alert">{notice}</p>{/if}
    <!-- svelte-ignore a11y_autofocus -->
    <textarea
      {id}
      class="field mono"
      rows={Math.min(7, Math.max(5, draft.text.split("\n").length))}
      wrap="off"
      autofocus
      autocapitalize="off"
      autocomplete="off"
      spellcheck="false"
      placeholder={example}
      aria-invalid={problem !== null}
      aria-describedby="{id}-help"
      bind:value={() => draft.text, (text) => draft.type((typed = text))}
      onbeforeinput={undoReplacement}
      onkeydown={undoReplacement}></textarea>
    {#if message}
      <p id="{id}-help" class="bad" role="alert">{message}</p>
    {:else}
      <p id="{id}-help" class="muted help">
        {t(
          "Write - for an empty log, and ? for an unknown one. You can add (down), (leader) or (term 3) to a name, and the lines “first index: 10” and “cluster size: 5”.",
        )}
      </p>
    {/if}
    {#if problem?.choices.length}
      <Readings choices={problem.choices} onchoose={(text) => replaceText(() => draft.replace(text))} />
    {/if}
    <div class={["column picture", { walks: frames, outdated: problem }]} inert={problem !== null} bind:this={picture}>
      {#if servers.length > 0}
        <GivenTable
          {servers}
          frame={frames?.[at]}
          columnsMin={Math.max(0, ...(frames ?? []).flatMap(({ logs }) => logs.map((log) => log.length)))}
          fateOf={(index, term) => (frames ? undefined : findJudged?.(index, term)?.fate)}
          {isMarked}
          {selected}
          onchoose={choose}
          ontype={setTerm}
        />
      {/if}
      {#if frames}
        <WalkBar {frames} bind:at onclose={() => void endWalk()} />
      {:else}
        {#if selected}
          <CellTools
            server={servers[selected.server]}
            index={selected.index}
            onchange={(to) => change(selected.server, to)}
            onshow={selectedEntry?.fate === "open" ? () => startWalk({ first: selectedEntry, last: selectedEntry }) : undefined}
          />
        {/if}
        <div class="links">
          <button
            class="as-link"
            type="button"
            aria-disabled={servers.length >= serversMax}
            bind:this={addButton}
            onclick={() => servers.length < serversMax && draft.setServers([...servers, newServer(servers)])}
          >
            {t("Add a server")}
          </button>
          {#if servers.length > 0}
            {#each ["png", "svg"] as const as format (format)}
              <button class="as-link" type="button" onclick={() => void saveTermsPicture(servers, format)}>
                {t("Save as {format}", { format: format.toUpperCase() })}
              </button>
            {/each}
            {#if !selected}<span class="muted">{t("Click an entry or a name to change it.")}</span>{/if}
          {/if}
        </div>
      {/if}
    </div>
  </div>

  <div class="column side">
    <div class="button-row" role="group" aria-label={t("Examples")}>
      {#each Object.entries(figures) as [number, text] (number)}
        <button class="chip" type="button" onclick={() => draft.replace(text)}>{t("Figure {number}", { number })}</button>
      {/each}
      {#if draft.replaced.length > 0}<button class="as-link" type="button" onclick={undo}>{t("Undo")}</button>{/if}
    </div>
    <div class="button-row exercise">
      <button class="btn" type="button" onclick={() => void draft.newExercise()}>
        {draft.hidesAnswers ? t("Another one") : t("An exercise")}
      </button>
      <label class="option"><input type="checkbox" bind:checked={draft.hidesAnswers} /> {t("Hide the answers until I have guessed")}</label>
    </div>
    <div
      class={["column answers", { answered: analysis }]}
      role="region"
      aria-label={tc("about given logs", "Answers")}
      tabindex="-1"
      bind:this={answers}
    >
      {#if analysis}
        <div class="read">
          <p>{wordSentences(analysis.summary)}</p>
          {#if analysis.oldLeader}
            {const { server, term } = $derived(analysis.oldLeader)}
            {const withOldLeader = $derived(analysis.servers.with(server, { ...analysis.servers[server], term }))}
            <button class="as-link" type="button" onclick={() => replaceText(() => draft.setServers(withOldLeader))}>
              {t("Ask about the old leader of term {term}", { term })}
            </button>
          {/if}
          {#each analysis.remarks as remark, at (at)}<p class="remark">{wordSentence(remark)}</p>{/each}
        </div>
      {/if}
      {#if analysis && changes}
        <p class="bad">
          {t("{changes}. These answers assume the paper’s rules, so a run with changed rules may end otherwise.", { changes })}
        </p>
      {/if}
      {#if shown}
        <Answers
          analysis={shown}
          verdicts={draft.hidesAnswers ? judgeGuess(guess, shown) : {}}
          onwalk={startWalk}
          onenlarge={(size) => replaceText(() => draft.setServers(withUnknownServers(servers, size)))}
        />
      {:else if analysis}
        <GuessForm servers={analysis.servers} bind:guess onreveal={reveal} />
      {:else}
        <p class="muted">
          {t("As you type, you see here whether the logs can arise, who can win the next election, and which entries are safe.")}
        </p>
      {/if}
    </div>
  </div>
</div>

<style>
  .editor {
    display: grid;
    grid-template-columns: minmax(0, 11fr) minmax(0, 9fr);
    align-items: start;
    gap: 1rem 1.6rem;
    /* The dialog does not jump while the answers change. */
    min-height: min(38rem, 100dvh - 11rem);

    @media (max-width: 860px) {
      grid-template-columns: minmax(0, 1fr);
      align-content: start;
      gap: 0.5rem;

      > .column {
        display: contents;
      }

      /* The answers follow the text at once, so that they are on the first screen. */
      &:has(.answered) :is(.picture, .button-row, .help) {
        order: 1;
      }
    }
  }

  .column {
    gap: 0.5rem;
  }

  textarea {
    resize: vertical;
  }

  .read {
    overflow-wrap: anywhere;
  }

  .remark {
    margin-top: 0.2rem;
    padding-left: 0.5rem;
    border-left: 3px solid var(--edge);
  }

  .outdated {
    opacity: 0.45;
  }

  /* The entry that a future is about is no mistake. */
  .walks {
    --marked: var(--text);
  }

  .links {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0.2rem 1rem;
  }

  .links [aria-disabled="true"] {
    color: var(--faint);
  }

  .chip {
    font-family: inherit;
  }

  .exercise {
    gap: 0.5rem 0.8rem;
  }

  .answers {
    gap: 0.7rem;
    padding-top: 0.6rem;
    border-top: 1px solid var(--line);

    @media (max-width: 860px) {
      &.answered {
        padding-bottom: 0.6rem;
        border-bottom: 1px solid var(--line);
      }
    }
  }
</style>
