<!-- The cluster's health, the state of the connection, and how current the picture is. -->
<script lang="ts">
  import { fromCore, t, tc, tn } from "../../i18n";
  import { replaceStore } from "../../model/actions/builders";
  import { storeName } from "../../model/words/describe";
  import { formatAge, withDetail } from "../../model/words/format";
  import { memberOn } from "../../model/state/members";
  import { Capability, HealthState, ViewerRole, type StoreUnreachable } from "../../pb/sessionpb/v1/session_pb";
  import { router } from "../navigation/router.svelte";
  import { shownPast } from "../past/shownPast.svelte";
  import { announcer } from "../session/announcer.svelte";
  import { commands } from "../session/commands";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import WholeFlags from "../widgets/WholeFlags.svelte";
  import ConnectDialog from "./ConnectDialog.svelte";
  import EventFilterDialog from "./EventFilterDialog.svelte";
  import HealthNotice from "./HealthNotice.svelte";
  import { liveConnection } from "./liveConnection.svelte";
  import { describeLiveFilter, isUnfiltered } from "./liveEventFilter";
  import { lateMicrosMin, liveHealth } from "./liveHealth.svelte";
  import { describeReplacement } from "./statusText";
  import { formatTimeOfDay } from "../widgets/timeOfDay";

  const { connection, position, hello, status: live } = $derived(liveConnection);
  const { replicas, problems } = $derived(liveHealth);
  const role = $derived(hello?.live?.hidden ? t("read-only") : hello?.live?.role === ViewerRole.OPERATOR ? tc("role", "operator") : tc("role", "viewer"));
  const behindOnPurpose = $derived(position.paused || position.byHand);
  const showsEarlier = $derived(shownPast.replay !== null || behindOnPurpose);
  const lateMicros = $derived(Math.max(liveConnection.lateMicros, position.unshownMicros));
  const isLate = $derived(lateMicros > lateMicrosMin);
  const positionLabel = $derived.by(() => {
    if (connection.kind === "connecting") return t("Connecting…");
    if (connection.kind === "waiting") return t("Reconnecting…");
    if (connection.kind === "closed") return t("Not connected");
    if (shownPast.replay) return tc("noun", "Replay");
    if (position.paused) return t("Paused, {delay} behind", { delay: formatAge(position.behindMicros) });
    if (position.byHand) return t("{delay} behind", { delay: formatAge(position.behindMicros) });
    return isLate ? t("{delay} late", { delay: formatAge(lateMicros) }) : t("Live · {role}", { role });
  });
  const filtered = $derived(!isUnfiltered(liveConnection.eventFilter));
  const unreachable = $derived((live?.unreachable ?? []).filter((u) => !contributions.of("hasLeft")?.(Number(u.storeId))));

  const leaderChanged = $derived(onScreen.run.events?.summary.marks.some(({ event }) => event.body.case === "foundInLog" && event.body.value.leaderChange.length > 0));

  const isOfClass = $derived(contributions.of("owners") !== undefined);
  const replacement = $derived(live?.replacement);
  const health = $derived(live?.health);

  function isNeeded({ storeId }: StoreUnreachable): boolean {
    if (storeId === 0n) return true;
    return health ? !health.retiredStores.includes(storeId) : liveHealth.regions.some((r) => memberOn(r.region, Number(storeId)));
  }

  function describeUnreachable(unreached: StoreUnreachable): string {
    const { storeId, silentSinceMicros, reason } = unreached;
    if (storeId === 0n) return withDetail(t("The cluster is not reachable"), fromCore(reason));
    const store = storeName(Number(storeId));
    if (!isNeeded(unreached)) return health ? t("{store} is retired", { store }) : t("{store} is not reachable", { store });
    if (silentSinceMicros === 0n) return withDetail(t("{store} is not reachable", { store }), fromCore(reason));
    return t("{store} has not answered since {time}", { store, time: formatTimeOfDay(Number(silentSinceMicros)) });
  }

  /** On a phone, what is seldom needed takes no room until it is asked for. */
  let showsTools = $state(false);

  let wasTroubled = false;
  $effect(() => {
    const { state } = liveHealth;
    if (state === HealthState.UNSPECIFIED) return;
    if (wasTroubled && state === HealthState.HEALTHY) announcer.announce(t("The cluster is healthy again."));
    wasTroubled = state !== HealthState.HEALTHY;
  });
</script>

<section class="page-bar live" aria-label={t("Live cluster")}>
  <b class="chip health {HealthState[liveHealth.state].toLowerCase()}" title={t("The health of the cluster now")}>{showsEarlier ? t("{health} now", { health: liveHealth.word }) : liveHealth.word}</b>
  <span class="chip state {connection.kind}" class:behind={showsEarlier || isLate}>{positionLabel}</span>
  {#if !contributions.of("follows")}
    <button class="btn more" type="button" aria-expanded={showsTools} onclick={() => (showsTools = !showsTools)}>{t("More")}</button>
  {/if}
  {#if shownPast.replay || (behindOnPurpose && connection.kind === "attached" && !contributions.of("follows"))}
    <button class="btn primary" type="button" onclick={() => liveConnection.skipToPresent()}>{t("Back to now")}</button>
  {/if}
  {#if connection.kind === "waiting" || connection.kind === "closed"}
    <span class="notice" class:bad={connection.kind === "closed"}><WholeFlags text={connection.sentence} /></span>
    {#if connection.kind === "waiting"}
      <button class="btn" type="button" onclick={() => liveConnection.retryNow()}>{t("Try now")}</button>
    {:else if !connection.token && router.route.kind === "live"}
      <button class="btn primary" type="button" onclick={() => void router.navigate(router.playground)}>{t("Go to the simulation")}</button>
    {/if}
  {:else if !liveConnection.isSilent && !shownPast.replay}
    {#if health}<HealthNotice {health} />{/if}
    <!-- With a problem of etcd, nothing is said about replicas. -->
    {#if replicas && problems.size === 0 && (!replacement || replacement.ended)}
      <span class="notice" class:bad={!replicas.full} class:muted={replicas.full} title={replicas.detail}>{replicas.label}</span>
    {/if}
    {#each problems as problem (problem)}<span class="notice bad">{fromCore(problem)}</span>{/each}
    {#each unreachable as store (store.storeId)}
      {@const needed = isNeeded(store)}
      <span class="notice" class:bad={needed} class:muted={!needed} title={needed ? fromCore(store.reason) : t("No region has a replica on it")}>{describeUnreachable(store)}</span>
    {/each}
    {#if replacement}
      <span class="notice" class:bad={replacement.problem !== ""}>{describeReplacement(replacement)}</span>
      {#if onScreen.can(Capability.REPLACE_STORES) && (!replacement.ended || replacement.problem)}
        <button class="btn" type="button" onclick={() => void commands.act(replaceStore(Number(replacement.storeId), 0))}>{replacement.ended ? t("Dismiss") : t("Stop replacing")}</button>
      {/if}
    {/if}
    {#if leaderChanged && !liveConnection.explained}
      <button class="btn" type="button" onclick={() => (liveConnection.explained = true)}>{t("Why did the leader change?")}</button>
    {/if}
    {#if !isOfClass}
      <span class="muted" class:folded={!showsTools} title={t("Pages that show this cluster, including this one")}>{tn(live?.viewers ?? 1, "{count} viewer", "{count} viewers")}</span>
    {/if}
  {/if}
  {#if shownPast.replay}
    <!-- The filter is about the present. -->
  {:else if filtered}
    <button class="btn event-filter filtered" type="button" aria-haspopup="dialog" title={t("Choose which events are shown")} onclick={() => (liveConnection.filterDialogOpen = true)}>{t("Showing {events}", { events: describeLiveFilter(liveConnection.eventFilter) })}</button>
    <button class="btn" type="button" onclick={() => void liveConnection.showEverything()}>{t("Show everything")}</button>
  {:else if onScreen.can(Capability.FILTER_EVENTS) && !contributions.of("follows")}
    <button class="btn event-filter" class:folded={!showsTools} type="button" aria-haspopup="dialog" title={t("Choose which events are shown")} onclick={() => (liveConnection.filterDialogOpen = true)}>{t("Showing: everything")}</button>
  {/if}
  {#if !contributions.of("follows")}
    <div class="button-row" class:folded={!showsTools && !liveConnection.recordingStart}>
      {#if liveConnection.recordingStart}
        {@const { moment, when } = liveConnection.recordingStart}
        <button class="btn primary" type="button" title={t("Saves all events since then to a file")} onclick={() => void liveConnection.save(moment)}>{t("Save since {time}", { time: when })}</button>
        <button class="btn" type="button" title={t("Saves all events that this page still has to a file")} onclick={() => void liveConnection.save()}>{t("Save all")}</button>
      {:else}
        <button class="btn" type="button" disabled={connection.kind !== "attached"} title={t("Starts a recording of all events from now on")} onclick={() => void liveConnection.startRecording()}>{t("Record from now")}</button>
        <button class="btn" type="button" disabled={onScreen.headSeq === 0} title={t("Saves all events that this page still has to a file")} onclick={() => void liveConnection.save()}>{t("Save recording")}</button>
      {/if}
      {#if !isOfClass}<button class="btn" type="button" onclick={() => (liveConnection.connectDialogOpen = true)}>{t("Connect…")}</button>{/if}
    </div>
  {/if}
</section>
<ConnectDialog />
<EventFilterDialog />

<style>
  .health {
    font-weight: 650;
  }

  .health:not(.unspecified) {
    border-color: var(--tone);
    background: var(--tone);
    color: var(--panel);
  }

  .healthy {
    --tone: var(--good);
  }

  .degraded {
    --tone: var(--leader);
  }

  .unavailable {
    --tone: var(--bad);
  }

  .state {
    font-variant-numeric: tabular-nums;
  }

  .state.connecting,
  .state.waiting,
  .state.behind {
    border-color: var(--leader);
    color: var(--leader);
  }

  .state.closed {
    border-color: var(--bad);
    color: var(--bad);
  }

  .event-filter {
    white-space: normal;
    text-align: left;
    overflow-wrap: anywhere;
  }

  .filtered {
    border-color: var(--leader);
  }

  .notice {
    font-variant-numeric: tabular-nums;
    min-width: 0;
    overflow-wrap: anywhere;
  }

  .button-row {
    flex: 1 0 auto;
    justify-content: flex-end;
    gap: 0.3rem 0.8rem;
  }

  .more {
    display: none;
  }

  @media (max-width: 640px) {
    .more {
      display: inline-flex;
      margin-left: auto;
    }

    .live .folded {
      display: none;
    }

    .live {
      padding-inline: 0.7rem;
    }

    .button-row {
      flex: 1 0 100%;
      justify-content: flex-start;
    }
  }
</style>
