<!-- The state of the connection, the delay of playback, and which events are not shown. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { fromCore, t, tc, tn } from "../../i18n";
  import { replaceStore } from "../../model/actions/builders";
  import { storeName } from "../../model/describe";
  import { redundancy } from "../../model/describe/redundancy";
  import { withDetail } from "../../model/format";
  import { memberOn } from "../../model/members";
  import { Capability, HealthState, ViewerRole } from "../../pb/sessionpb/v1/session_pb";
  import { router } from "../navigation/router.svelte";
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
  import { formatDelay, describeReplacement, describeShownShare } from "./statusText";

  const skippedNoticeMillis = 4000;

  const connection = $derived(liveConnection.connection);
  const position = $derived(liveConnection.position);
  const live = $derived(onScreen.status?.live);
  const role = $derived(onScreen.hello?.live?.hidden ? t("read-only") : onScreen.hello?.live?.role === ViewerRole.OPERATOR ? tc("role", "operator") : tc("role", "viewer"));
  const behindOnPurpose = $derived(position.paused || position.byHand);
  const positionLabel = $derived.by(() => {
    if (connection.kind === "connecting") return t("Connecting…");
    if (connection.kind === "waiting") return t("Reconnecting…");
    if (connection.kind === "closed") return t("Not connected");
    if (position.paused) return t("Paused, {delay} behind", { delay: formatDelay(position.behindMicros) });
    return position.byHand ? t("{delay} behind", { delay: formatDelay(position.behindMicros) }) : t("Live · {role}", { role });
  });
  const shownShare = $derived(live ? describeShownShare(Number(live.events), Number(live.eventsShown)) : "");
  const filtered = $derived(!isUnfiltered(liveConnection.eventFilter));
  const unreachable = $derived((live?.unreachable ?? []).filter((u) => !contributions.of("hasLeft")?.(Number(u.storeId))));

  const leaderChanged = $derived(onScreen.run.events?.summary.marks.some(({ event }) => event.body.case === "foundInLog" && event.body.value.leaderChange.length > 0));

  const isOfClass = $derived(contributions.of("owners") !== undefined);
  const replacement = $derived(live?.replacement);
  // Thousands of regions are only counted again when their overview changes.
  const overview = $derived(onScreen.cluster.allRegions && onScreen.cluster.overview);
  // Without it, as for a class or another program, the page counts the replicas itself.
  const health = $derived(live?.health);
  const replicas = $derived.by(() => {
    if (health) return null;
    const { cluster, regions } = overview ? untrack(() => ({ cluster: onScreen.cluster, regions: onScreen.regions })) : onScreen;
    return redundancy(cluster, regions, overview ? [] : live?.lostReplicas);
  });

  /** Alarms of etcd, and members that are out of reach. With these, nothing is said about replicas. */
  const problems = $derived(new Set(liveConnection.metrics.at(-1)?.members.flatMap((m) => m.problems)));

  let wasTroubled = false;
  $effect(() => {
    if (!health && !replicas) return;
    const isTroubled = health ? health.state !== HealthState.HEALTHY : !replicas?.full;
    if (wasTroubled && !isTroubled) {
      announcer.announce(replicas ? t("{state} again.", { state: replicas.label }) : t("The cluster is healthy again."));
    }
    wasTroubled = isTroubled;
  });

  let skippedNotice = $state("");
  $effect(() => {
    const last = liveConnection.eventsSkipped;
    if (!last) return;
    skippedNotice = tn(last.events, "skipped {count} event", "skipped {count} events");
    const timer = setTimeout(() => (skippedNotice = ""), skippedNoticeMillis);
    return () => clearTimeout(timer);
  });
</script>

<section class="page-bar live" aria-label={t("Live cluster")}>
  <span class="chip state {connection.kind}" class:behind={behindOnPurpose}>{positionLabel}</span>
  {#if behindOnPurpose && connection.kind === "attached" && !contributions.of("follows")}
    <button class="btn primary" type="button" onclick={() => liveConnection.skipToPresent()}>{t("Back to live")}</button>
  {/if}
  {#if connection.kind === "waiting" || connection.kind === "closed"}
    <span class="notice" class:bad={connection.kind === "closed"}><WholeFlags text={connection.sentence} /></span>
    {#if connection.kind === "waiting"}
      <button class="btn" type="button" onclick={() => liveConnection.retryNow()}>{t("Try now")}</button>
    {:else if !connection.token && router.route.kind === "live"}
      <button class="btn primary" type="button" onclick={() => void router.navigate(router.playground)}>{t("Go to the simulation")}</button>
    {/if}
  {:else if connection.kind === "attached"}
    {#if !isOfClass}
      <span class="muted" title={t("Pages that show this cluster, including this one")}>{tn(live?.viewers ?? 1, "{count} viewer", "{count} viewers")}</span>
    {/if}
    {#if shownShare}<span class="notice" title={t("There are more events than a page can receive. The list of events shows where some are missing")}>{shownShare}</span>{/if}
    {#each unreachable as { storeId, reason } (storeId)}
      {@const needed = storeId === 0n || (health ? !health.retiredStores.includes(storeId) : onScreen.regions.some((r) => memberOn(r.region, Number(storeId))))}
      {@const statement = storeId > 0n ? t("{store} is not reachable", { store: storeName(Number(storeId)) }) : t("The cluster is not reachable")}
      <span class="notice" class:bad={needed} class:muted={!needed} title={needed ? undefined : t("No region has a replica on it")}>
        {reason && needed ? withDetail(statement, fromCore(reason)) : statement}
      </span>
    {/each}
    {#if replacement}
      <span class="notice" class:bad={replacement.problem !== ""}>{describeReplacement(replacement)}</span>
      {#if onScreen.can(Capability.REPLACE_STORES) && (!replacement.ended || replacement.problem)}
        <button class="btn" type="button" onclick={() => void commands.act(replaceStore(Number(replacement.storeId), 0))}>{replacement.ended ? t("Dismiss") : t("Stop replacing")}</button>
      {/if}
    {/if}
    {#if health}<HealthNotice {health} />{/if}
    {#if replicas && problems.size === 0 && (!replacement || replacement.ended)}
      <span class="notice" class:bad={!replicas.full} class:muted={replicas.full} title={replicas.detail}>{replicas.label}</span>
    {/if}
    {#each problems as problem (problem)}<span class="notice bad">{fromCore(problem)}</span>{/each}
    {#if leaderChanged && !liveConnection.explained}
      <button class="btn" type="button" onclick={() => (liveConnection.explained = true)}>{t("Why did the leader change?")}</button>
    {/if}
    {#if skippedNotice}<span class="notice" title={t("Playback was too far behind the cluster, so it skipped to the present")}>{skippedNotice}</span>{/if}
  {/if}
  {#if filtered}
    <button class="btn event-filter filtered" type="button" aria-haspopup="dialog" title={t("Choose which events are shown")} onclick={() => (liveConnection.filterDialogOpen = true)}>{t("Showing {events}", { events: describeLiveFilter(liveConnection.eventFilter) })}</button>
    <button class="btn" type="button" onclick={() => void liveConnection.showEverything()}>{t("Show everything")}</button>
  {:else if onScreen.can(Capability.FILTER_EVENTS) && !contributions.of("follows")}
    <button class="btn event-filter" type="button" aria-haspopup="dialog" title={t("Choose which events are shown")} onclick={() => (liveConnection.filterDialogOpen = true)}>{t("Showing: everything")}</button>
  {/if}
  {#if !contributions.of("follows")}
    <div class="button-row">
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
  .state {
    border-color: var(--good);
    color: var(--good);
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

  @media (max-width: 640px) {
    .live {
      padding-inline: 0.7rem;
    }

    .button-row {
      flex: 1 0 100%;
      justify-content: flex-start;
    }
  }
</style>
