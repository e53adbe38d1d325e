<script lang="ts">
  import { flushSync, untrack } from "svelte";
  import { msg, t, tc } from "../../../i18n";
  import { MomentList } from "../../../model/words/moments/momentList";
  import { formatSeconds } from "../../../model/words/format";
  import { groupsInDetail } from "../../../model/eventLog/eventFilter";
  import { eventGroups, type EventGroup, type LoggedEvent } from "../../../model/eventLog/eventLog";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { panels } from "../../session/panels.svelte";
  import { preferences } from "../../session/preferences.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { eventList } from "../../session/eventList.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { showRegion } from "../../session/showRegion";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { isBadEvent } from "../timeline/messages/eventMarks";
  import Rich from "../../widgets/Rich.svelte";
  import { listRows, rowSays, wordRow } from "./listedRows";
  import CodeLink from "./CodeLink.svelte";
  import WhyLink from "./WhyLink.svelte";

  /** At most this many events are in the page; the others are only counted. */
  const shownMax = 300;
  const shownPlayingMax = 60;
  const steppedMax = 2000;
  const searchedMax = 20_000;

  const groupLabels: Record<EventGroup, string> = $derived({
    roles: tc("type of events", "Elections"),
    regions: tc("type of events", "Regions"),
    snapshots: tc("type of events", "Snapshots"),
    messages: tc("type of events", "Messages"),
    heartbeats: tc("type of events", "Heartbeats"),
    log: tc("type of events", "Log"),
    disk: tc("type of events", "Disk"),
    client: tc("type of events", "Your commands"),
    workloads: tc("type of events", "Workloads"),
    faults: tc("type of events", "Faults"),
    ticks: tc("type of events", "Ticks"),
  });

  function hasFailed({ event: { body } }: LoggedEvent): boolean {
    const response = body.case === "operationEnded" ? body.value.response : undefined;
    return Boolean(response?.header?.error ?? response?.compareFailed);
  }

  function toggleGroup(group: EventGroup): void {
    const shown = new Set(groups);
    if (!shown.delete(group)) shown.add(group);
    preferences.setEventGroups(shown.size > 0 ? shown : null);
  }

  function showHistory(): void {
    preferences.setEventGroups(null);
    // The button disappears, and must not take the focus with it.
    list?.focus();
  }

  const moments = new MomentList();
  /** During playback, the event log grows in every frame, and the list only follows now and then. */
  const eventLog = $derived.by(() => {
    void eventList.seq;
    return onScreen.playing ? untrack(() => onScreen.eventLog) : onScreen.eventLog;
  });
  const rows = $derived(listRows(moments, eventLog, eventList.seq));

  // While the user steps, the oldest event shown is kept, so that each step adds or removes exactly one.
  let oldestSeq = 0;
  const listed = $derived.by(() => {
    if (!onScreen.playing && oldestSeq > 0) {
      const kept = rows.newest(steppedMax, oldestSeq);
      if (kept.length >= 20 && kept.length < steppedMax) return kept;
    }
    const newest = rows.newest(onScreen.playing ? shownPlayingMax : shownMax);
    oldestSeq = newest[newest.length - 1]?.event.seq ?? 0;
    return newest;
  });
  const wanted = $derived(eventList.isFilterOpen ? eventList.search.trim().toLowerCase() : "");
  const found = $derived.by(() => {
    if (!wanted) return null;
    const searched = listRows(moments, eventLog, Number.MAX_SAFE_INTEGER).newest(onScreen.playing ? steppedMax : searchedMax);
    return searched.filter((row) => rowSays(row, wanted));
  });
  const shownRows = $derived(found?.slice(0, shownMax) ?? listed);
  const items = $derived(shownRows.map(({ event }) => event));
  const momentsByEvent = $derived(new Map(shownRows.map(({ event, moment }) => [event, moment])));
  const total = $derived(found?.length ?? rows.total);
  let list = $state<HTMLOListElement>();
  let searchField = $state<HTMLElement>();

  /** What is typed next belongs in the field. Elsewhere, the letters would be shortcuts. */
  function toggleFilter(): void {
    flushSync(() => (eventList.isFilterOpen = !eventList.isFilterOpen));
    searchField?.focus();
  }

  const groups = $derived(preferences.eventGroups);
  const isDetailed = $derived(groups !== null && eventGroups.every((g) => groupsInDetail.has(g) === groups.has(g)));
  const history = $derived(contributions.activity.history);
  const History = $derived(groups === null ? history?.list : undefined);

  // Keep the newest event visible at the top while time goes on. To read scrollTop here would lay out the page.
  let scrolled = 0;
  const newestSeq = $derived(listed[0]?.event.seq);
  $effect(() => {
    void newestSeq;
    if (list && scrolled > 0 && scrolled < 60) list.scrollTop = 0;
  });
</script>

{#snippet toggle(type: "radio" | "checkbox", name: string, checked: boolean, onchange: () => void)}
  <label class="toggle">
    <input class="visually-hidden" {type} name={type === "radio" ? "events-shown" : undefined} {checked} {onchange} />
    {name}
  </label>
{/snippet}

{#snippet row(event: LoggedEvent, at: number)}
  {const selected = $derived(sharedSelection.selected.kind === "event" && sharedSelection.selected.seq === event.seq)}
  {const moment = $derived(momentsByEvent.get(event))}
  {const { sentence, outcome } = $derived(wordRow({ event, moment }))}
  {const endSeq = $derived(moment?.seq ?? event.seq)}
  <li
    class={{ selected, now: found ? event.seq === newestSeq : at === 0 && (!History || !onScreen.playing), bad: (event.group === "faults" && isBadEvent(event)) || hasFailed(event) }}
    data-group={moment && event.group === "heartbeats" ? "messages" : event.group}
    aria-setsize={History ? undefined : at === 0 || !onScreen.playing ? total : -1}
    aria-posinset={History ? undefined : total - at}
    onmouseenter={() => sharedSelection.hover({ kind: "event", seq: event.seq })}
    onmouseleave={() => sharedSelection.hover({ kind: "none" })}
  >
    <button
      type="button"
      tabindex={at < 1 || selected ? 0 : -1}
      aria-pressed={selected}
      title={t("Event {number} at {time}", { number: event.seq, time: formatSeconds(event.timeMicros) })}
      onclick={() => {
        if (event.regionId > 0) showRegion(event.regionId);
        sharedSelection.select(selected ? { kind: "none" } : { kind: "event", seq: event.seq });
      }}
      ondblclick={() => void playback.seek(endSeq)}
    >
      <span class="time mono muted nowrap">{formatSeconds(event.timeMicros, History ? 0 : 3).replace(" s", "")}</span>
      <span translate={/^(client|workloads|log)$/.test(event.group) || (moment && event.group === "disk") ? "no" : "yes"}>
        {#if eventList.allRegions && onScreen.regions.length > 1 && event.regionId > 0}
          <span class="region">{t("region {region}", { region: event.regionId })}</span>
        {/if}
        {sentence}
        {#if outcome}<b class="outcome">{outcome}</b>{/if}
      </span>
    </button>
    {#if selected && contributions.shows("details")}
      <p class="button-row again" {@attach (links) => links.scrollIntoView({ block: "nearest" })}>
        {#if !onScreen.isInferred}<WhyLink about={sharedSelection.selected} />{/if}
        <button class="as-link" type="button" onclick={() => panels.inspect(sharedSelection.selected)}>{t("Show details")}</button>
        <CodeLink seq={event.seq} isMoment={moment !== undefined} class="as-link" />
        {#if onScreen.can(Capability.GO_BACK)}
          <button class="as-link" type="button" onclick={() => void playback.seek(endSeq)}>{t("Go to event")}</button>
        {/if}
      </p>
    {/if}
    {#if selected && onScreen.can(Capability.WATCH)}
      {#await import("../../../model/command/eventCondition") then { eventCondition }}
        {const condition = $derived(eventCondition(event))}
        {#if condition}
          <button class="as-link again" type="button" onclick={() => void playback.pauseWhen(condition, false)}>{t("Pause when this happens again")}</button>
        {/if}
      {:catch}{""}{/await}
    {/if}
  </li>
{/snippet}

<section aria-labelledby="events-title">
  <div class="head">
    <h2 id="events-title" class="visually-hidden">{t("Events")}</h2>
    {#if !onScreen.isInferred}<div class="button-row chips" role="group" aria-label={t("Events shown")}>
      {@render toggle("radio", t("What matters"), groups === null, () => preferences.setEventGroups(null))}
      {@render toggle("radio", t("In detail"), isDetailed, () => preferences.setEventGroups(groupsInDetail))}
      <button class="toggle" type="button" aria-expanded={eventList.isFilterOpen} onclick={toggleFilter}>{tc("the list of events", "Filter")}</button>
    </div>{/if}
  </div>
  {#if contributions.activity.pauseConditions?.list.length}
    <ul aria-label={t("Pauses")}>
      {#each contributions.activity.pauseConditions.list as { id, text, once } (id)}
        <li>
          <Rich message={once ? msg("Plays until {condition}") : msg("Pauses when {condition}")}>{#snippet condition()}<span translate="no">{text}</span>{/snippet}</Rich>
          <button class="as-link" type="button" aria-label={t("Remove: {condition}", { condition: text })} onclick={() => playback.removePauseCondition(id)}>{t("Remove")}</button>
        </li>
      {/each}
    </ul>
  {/if}
  {#if eventList.isFilterOpen}
    <input class="field" type="search" aria-label={t("Search the events")} placeholder={t("Search")} bind:value={eventList.search} bind:this={searchField} />
    <div class="button-row chips types" role="group" aria-label={t("Types of events")}>
      {#each eventGroups as group (group)}
        {@render toggle("checkbox", groupLabels[group], groups?.has(group) ?? false, () => toggleGroup(group))}
      {/each}
      {#if onScreen.regions.length > 1}
        {@render toggle("checkbox", t("All regions"), eventList.allRegions, () => (eventList.allRegions = !eventList.allRegions))}
      {/if}
    </div>
  {/if}
  {#if history && !history.isReplay && !History}
    <p class="muted">
      {t("These are only the events that this page has seen.")}
      <button class="as-link" type="button" onclick={showHistory}>{t("Show the history")}</button>
    </p>
  {/if}
  {#if found?.length === 0 && !History}
    <p class="muted">{t("No event of these types says this.")}</p>
  {:else if items.length === 0 && !History}
    <p class="muted">{onScreen.playing ? t("No events of these types yet. Wait, or select more types.") : t("No events of these types yet. Press Step or Play, or select more types.")}</p>
  {/if}
  <!-- svelte-ignore a11y_no_redundant_roles, a11y_no_noninteractive_tabindex -->
  <ol role="list" aria-label={t("Events")} tabindex="0" bind:this={list} onscroll={(event) => (scrolled = event.currentTarget.scrollTop)}>
    {#if History}
      <History events={items} {row} {wanted} />
    {:else}
      {#each items as event, at (event.seq)}{@render row(event, at)}{/each}
    {/if}
  </ol>
</section>

<style>
  section {
    display: flex;
    flex-direction: column;
    height: calc(100cqh + 0.5rem);
  }

  .outcome {
    display: block;
    color: var(--candidate);
    font-weight: inherit;
  }

  .head {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    justify-content: space-between;
    gap: 0.3rem 0.6rem;
    margin-bottom: 0.35rem;
  }

  .chips {
    gap: 0.3rem;
  }

  .types {
    margin-bottom: 0.5rem;
  }

  .toggle {
    position: relative;
    flex: none;
    padding: 0.1rem 0.55rem;
    border: 1px solid var(--line-strong);
    border-radius: 999px;
    color: var(--muted);
    font-size: 0.925rem;
    white-space: nowrap;
    cursor: pointer;
  }

  .toggle:hover {
    border-color: var(--edge);
  }

  .toggle:has(:checked),
  .toggle[aria-expanded="true"] {
    border-color: var(--edge);
    background: var(--raised);
    color: var(--text);
  }

  p,
  .field {
    margin: 0 0 0.5rem;
  }

  .region {
    padding: 0 0.35rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.3rem;
    color: var(--muted);
    font-size: 0.925rem;
    white-space: nowrap;
  }

  ol {
    flex: 1;
    min-height: 5rem;
    margin: 0 -0.6rem;
    overflow: auto;
    scrollbar-gutter: stable;
  }

  li {
    border-radius: 0.4rem;
  }

  ul {
    margin: 0 0 0.5rem;
    color: var(--muted);
  }

  li button:not(.as-link) {
    display: grid;
    grid-template-columns: minmax(4.1rem, max-content) minmax(0, 1fr);
    gap: 0.5rem;
    width: 100%;
    padding: 0.14rem 0.45rem;
    border-radius: 0.4rem;
    text-align: left;
    overflow-wrap: anywhere;
  }

  .again {
    column-gap: 1rem;
    margin: 0 0 0.3rem 5.05rem;
  }

  ol li:hover {
    background: var(--hover);
  }

  li.selected {
    background: var(--raised);
  }

  .time {
    font-variant-numeric: tabular-nums;
  }

  li.now {
    box-shadow: inset 2px 0 0 var(--text);
    border-radius: 0;
  }

  li[data-group="roles"] span:last-child {
    color: var(--leader);
  }

  li.bad span:last-child {
    color: var(--bad);
  }

  li[data-group="client"]:not(.bad) span:last-child {
    color: var(--good);
  }

  li[data-group="heartbeats"] span:last-child,
  li[data-group="ticks"] span:last-child {
    color: var(--muted);
  }
</style>
