<!-- The source, with the lines that one store has run for one event. -->
<script lang="ts">
  import ChevronLeft from "@lucide/svelte/icons/chevron-left";
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import { tick, untrack } from "svelte";
  import { t, type Wording } from "../../../i18n";
  import type { Line, Sources } from "../../../model/code/sources";
  import { pathTo, type Spot } from "../../../model/code/trace";
  import { cutText } from "../../../model/state/bytes";
  import { isForeign } from "../../../model/state/members";
  import { storeName } from "../../../model/words/describe/names";
  import { formatDuration } from "../../../model/words/format";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { stepping } from "../../session/stepping.svelte";
  import CallTree from "./CallTree.svelte";
  import LineBar from "./LineBar.svelte";
  import { shownCodeOf, type Place } from "./shownCode.svelte";
  import SourceSearch from "./SourceSearch.svelte";
  import SourceView from "./SourceView.svelte";
  import { CodeSubject } from "./subject.svelte";

  const { sources }: { sources: Sources } = $props();

  const shown = shownCodeOf(untrack(() => sources));
  // The viewer starts while the first lines are measured.
  untrack(() => (shown.place ??= shown.leftOver));
  const about = new CodeSubject();
  const { reading, place } = $derived(shown);
  const opening = $derived(reading?.opening);
  const calls = $derived(opening?.spot ? opening.trace.callsIn(opening.turn, opening.storeId) : []);
  /** The calls that the reader goes through. */
  const worked = $derived(calls.filter((call) => call.input && !call.isForViewers));
  const call = $derived(place?.spot?.call);
  const previous = $derived(call && worked.findLast(({ start }) => start < call.start));
  const next = $derived(worked.find(({ start }) => start > (call?.start ?? -1)));

  /** What covers the source. */
  let list = $state<"calls" | "search" | null>(null);
  let searched = $state("");
  let view = $state<SourceView>();
  let caret = $state.raw({ line: 1, offset: 0 });
  const line = $derived({ file: place?.file ?? 0, line: caret.line });
  const reference = $derived(sources.referenceAt(line.file, caret.offset));
  /** What has come of the reader's last request. */
  let outcome = $state.raw<Wording | null>(null);
  /** Cancels the search for a line; null if there is none. */
  let search: AbortController | null = null;
  let isSearching = $state(false);

  $effect(() => {
    const wish = panels.code;
    if (!wish) return;
    untrack(() => {
      panels.code = list = null;
      if (wish.kind === "address") return openAddress(wish.address);
      shown.isPinned = false;
      about.ask(wish);
      follow();
    });
  });

  // A reader who returns to the tab at the same instant finds it as they have left it.
  let isReturning = about.where === shown.where && !about.ofLesson;
  $effect(() => {
    void about.key;
    if (!about.isWaiting && !isReturning) untrack(follow);
    isReturning = false;
  });

  // A search is for one instant and one store.
  $effect(() => {
    void about.where;
    return () => search?.abort();
  });

  function follow(): void {
    if (!shown.isPinned) outcome = null;
    shown.where = about.where;
    shown.follow(about.subject, about.instant);
  }

  function openAddress(address: string): void {
    const found = sources.lineAt(address);
    shown.isPinned = address !== "";
    outcome = null;
    if (found) shown.jump(found);
    else if (address) outcome = () => t("The source has no file or function called {name}.", { name: cutText(address, 60) });
  }

  function open(chosen: Place): void {
    shown.place = chosen;
    list = outcome = null;
  }

  const openSpot = (spot: Spot | undefined): void => spot && open(shown.placeOf(spot));

  /** The list that had the focus is gone afterwards. */
  async function leaveList(go: () => void): Promise<void> {
    go();
    list = outcome = null;
    await tick();
    view?.focus();
  }

  function goToDefinition(): void {
    outcome = null;
    if (reference) shown.jump(reference.definition, call && { call, statement: sources.statementAt(line) });
  }

  function moveCaret(number: number, offset: number): void {
    if (number !== caret.line && !shown.isPinned) outcome = null;
    caret = { line: number, offset };
  }

  let isGone = false;
  $effect(() => () => (isGone = true));

  async function runUntil(wanted: Line): Promise<void> {
    if (search) return search.abort();
    const probe = sources.probeAt(wanted);
    if (!probe) return void (outcome = () => t("Click a line with a statement first."));
    if (about.isWaiting) {
      await playback.paused();
      await tick();
      // The tab has begun to follow the pause.
      if (isGone) return;
      shown.jump(wanted);
    }
    const { storeId } = about;
    const { signal } = (search = new AbortController());
    isSearching = true;
    const result = await shown.runUntil(probe, storeId, about.instant, signal);
    search = outcome = null;
    isSearching = false;
    if (isGone) return;
    if (result && "micros" in result) {
      const values = { store: storeName(storeId), duration: formatDuration(result.micros) };
      outcome = () =>
        storeId > 0
          ? t("{store} does not run this line in the next {duration}, unless you act.", values)
          : t("No store runs this line in the next {duration}, unless you act.", values);
    } else if (result && about.instant.step === result.step) about.ask(result);
  }

  const note = $derived.by(() => {
    if (isSearching) return t("Looking ahead for this line…");
    if (outcome) return outcome();
    if (isForeign(onScreen.cluster) || onScreen.isInferred)
      return t("These stores run another program. This is raftplay's own, so no line is marked.");
    if (!onScreen.isSimulated)
      return reading?.stops.length && !isPlaying
        ? t("Lines can be measured only in a simulation. These functions usually handle such an event, and no line is marked.")
        : t("Lines can be measured only in a simulation, so no line is marked.");
    if (opening?.trace.measured.isCut) return t("This step ran too many lines to record them all. The later ones are not marked.");
    return opening && !opening.spot ? t("No line of the store ran for this event.") : "";
  });
  const isPlaying = $derived(onScreen.playing && !stepping.isMoving);
</script>

<svelte:window onpointerdowncapture={() => (shown.isPinned = false)} onkeydowncapture={() => (shown.isPinned = false)} />

<section class="code" aria-label={t("Source code")} aria-busy={shown.isBehind}>
  <div class="tools">
    <button
      class="quiet"
      type="button"
      aria-label={t("Previous call")}
      title={t("Previous call")}
      aria-disabled={!previous}
      onclick={() => openSpot(previous && { call: previous })}
    >
      <ChevronLeft aria-hidden="true" />
    </button>
    <button
      class="quiet"
      type="button"
      aria-label={t("Next call")}
      title={t("Next call")}
      aria-disabled={!next}
      onclick={() => openSpot(next && { call: next })}
    >
      <ChevronRight aria-hidden="true" />
    </button>
    <button class="quiet" type="button" aria-pressed={list === "calls"} onclick={() => (list = list === "calls" ? null : "calls")}>
      {t("All calls")}
    </button>
    <button class="quiet" type="button" aria-pressed={list === "search"} onclick={() => (list = list === "search" ? null : "search")}>
      {t("Search files")}
    </button>
    {#if calls.length > 0 && !isPlaying}
      <span class="legend muted"><span class="ran">{t("ran here")}</span> <span>{t("in another call")}</span></span>
    {/if}
    <select
      class="field"
      aria-label={t("Store whose lines are shown")}
      value={about.ofLesson?.storeId ?? about.storeId}
      disabled={about.ofLesson !== undefined}
      onchange={({ currentTarget: { value } }) =>
        sharedSelection.select(Number(value) > 0 ? { kind: "store", id: Number(value) } : { kind: "none" })}
    >
      <option value={0} disabled={sharedSelection.opened > 0}>{t("Any store")}</option>
      {#each onScreen.cluster.stores as { id } (id)}<option value={id}>{storeName(id)}</option>{/each}
    </select>
  </div>
  <div class="words" role="status">
    {#if isPlaying}
      <p>{t("Pause, or press Step, to see the lines behind an event.")}</p>
    {:else}
      <p class="sentence">
        {reading && (reading.opening || !shown.isBehind) ? reading.sentence() : t("Repeating the run to measure its lines…")}
      </p>
    {/if}
    {#if shown.failure}
      <p class="bad">
        {t("The lines could not be measured: {reason}.", { reason: shown.failure() })}
        <button class="as-link" type="button" onclick={() => void shown.retry()}>{t("Try again")}</button>
      </p>
    {:else if note}<p class="muted">{note}</p>{/if}
  </div>
  {#if reading?.stops.length && !isPlaying}
    <div class="stops" role="group" aria-label={t("The lines that decide")}>
      {#each reading.stops as stop, at (at)}
        {const isHere = $derived(stop.place.file === place?.file && stop.place.line === place.line && stop.place.spot?.call === call)}
        <button class="chip" type="button" aria-current={isHere} onclick={() => open(stop.place)}>{stop.label()}</button>
      {/each}
    </div>
  {/if}
  <nav class="path" aria-label={t("The calls that led here")}>
    {#if shown.earlier.length > 0}<button class="as-link" type="button" onclick={() => void leaveList(() => shown.jumpBack())}>
        ← {t("Where you were")}
      </button>{/if}
    {#each place?.spot && !isPlaying ? pathTo(place.spot) : [] as spot (spot.call)}
      <button
        class="mono"
        type="button"
        translate="no"
        title={sources.addressOf(shown.placeOf(spot))}
        aria-current={spot.call === call}
        onclick={() => openSpot(spot)}
      >
        {spot.call.name}
      </button>
    {/each}
  </nav>
  <div class="view">
    {#if place}
      <div class="file" inert={list !== null}>
        <SourceView
          bind:this={view}
          {sources}
          place={isPlaying && place.spot ? shown.leftOver : place}
          calls={isPlaying ? [] : calls}
          oncaret={moveCaret}
          ondefinition={goToDefinition}
        />
      </div>
    {/if}
    {#if list === "calls"}
      <div class="list">
        <CallTree
          roots={worked.filter((each) => each.input === each)}
          current={call}
          onchoose={(chosen) => void leaveList(() => openSpot({ call: chosen }))}
        />
        {#if worked.length === 0}<p class="muted">{t("No call was measured.")}</p>{/if}
      </div>
    {:else if list === "search"}
      <div class="list"><SourceSearch {sources} bind:text={searched} onchoose={(found) => void leaveList(() => shown.jump(found))} /></div>
    {/if}
  </div>
  {#if place && !list}
    <LineBar
      {sources}
      {line}
      {reference}
      canRun={onScreen.isSimulated && stepping.isOffered ? sources.probeAt(line) !== undefined : undefined}
      isRunning={isSearching}
      ondefinition={goToDefinition}
      onrun={() => void runUntil(line)}
    />
  {/if}
</section>

<style>
  .code {
    display: flex;
    flex-direction: column;
    gap: 0.25rem;
    min-height: calc(100cqh + 0.8rem);
    margin-block: -0.3rem -0.5rem;
  }

  .tools {
    display: flex;
    align-items: center;
    margin-left: -0.4rem;
  }

  .tools [aria-pressed="true"] {
    background: var(--hover);
  }

  .legend {
    margin-left: auto;
    padding-inline: 0.5rem;
    font-size: 0.85rem;
    white-space: nowrap;
  }

  .legend span {
    margin-right: 0.4rem;
    padding-left: 0.3rem;
    border-left: 3px solid var(--edge);
  }

  .legend .ran {
    border-color: var(--good);
  }

  .legend + select {
    margin-left: 0;
  }

  @container tab (width < 34rem) {
    .legend {
      display: none;
    }

    .legend + select {
      margin-left: auto;
    }
  }

  select {
    width: auto;
    min-width: 0;
    min-height: 1.9rem;
    margin-left: auto;
    padding-block: 0;
  }

  p {
    margin: 0;
  }

  .sentence {
    display: -webkit-box;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 3;
    line-clamp: 3;
    font-weight: 600;
  }

  .stops,
  .path {
    display: flex;
    flex-wrap: wrap;
    gap: 0 0.3rem;
    font-size: 0.85rem;
  }

  .chip {
    margin-bottom: 0.2rem;
    padding-inline: 0.6rem;
    font-family: var(--font);
  }

  .chip[aria-current="true"] {
    border-color: var(--focus);
    background: var(--hover);
    color: var(--text);
    font-weight: 600;
  }

  .path .mono {
    min-height: 24px;
    padding: 0;
    color: var(--link);
    font-size: inherit;
  }

  .path .mono:not(:last-child)::after {
    margin-left: 0.3rem;
    color: var(--muted);
    content: "›" / "";
  }

  .path [aria-current="true"] {
    color: var(--text);
  }

  .view {
    position: relative;
    flex: 1;
    min-height: 11rem;
    margin-inline: -1rem;
    border-block: 1px solid var(--line);
  }

  .file,
  .list {
    position: absolute;
    inset: 0;
  }

  .list {
    padding: 0.5rem 1rem;
    overflow: auto;
    background: var(--panel);
  }

  .file {
    isolation: isolate;
  }

  /* On a phone, the buttons are tall, so the source comes first. */
  @container tab (width < 400px) {
    .words {
      order: -2;
    }

    .view {
      order: -1;
      min-height: max(58cqh, 11rem);
    }
  }

  /* Most answers take a few milliseconds, and need no sign. */
  [aria-busy="true"] > :not(.tools) {
    opacity: 0.5;
    transition: opacity 0s 200ms;
  }
</style>
