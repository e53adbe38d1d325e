<!-- The cluster's health, the state of the connection, and how current the picture is. -->
<script lang="ts">
  import { msg, t, tc, tn } from "../../../i18n";
  import { formatAge } from "../../../model/words/format";
  import { Capability, HealthState, ViewerRole } from "../../../pb/sessionpb/v1/session_pb";
  import { shownHistory } from "../history/shownHistory.svelte";
  import { announcer } from "../../session/announcer.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import Badge from "../../widgets/Badge.svelte";
  import ConfirmButton from "../../widgets/ConfirmButton.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import ConnectDialog from "./ConnectDialog.svelte";
  import EventFilterDialog from "./EventFilterDialog.svelte";
  import HealthFacts from "./HealthFacts.svelte";
  import { liveConnection } from "./liveConnection.svelte";
  import { describeLiveFilter, isUnfiltered } from "./liveEventFilter";
  import { lateMicrosMin, liveHealth } from "./liveHealth.svelte";

  const { connection, position, hello, status: live } = $derived(liveConnection);
  const role = $derived(
    hello?.live?.hidden ? t("read-only") : hello?.live?.role === ViewerRole.OPERATOR ? tc("role", "operator") : tc("role", "viewer"),
  );
  const behindOnPurpose = $derived(position.paused || position.byHand);
  const showsEarlier = $derived(shownHistory.replay !== null || behindOnPurpose);
  const lateMicros = $derived(Math.max(liveConnection.lateMicros, position.unshownMicros));
  const isLate = $derived(lateMicros > lateMicrosMin);
  const positionLabel = $derived.by(() => {
    if (connection.kind === "connecting") return t("Connecting…");
    if (connection.kind === "waiting") return t("Reconnecting…");
    if (connection.kind === "closed") return t("Not connected");
    if (shownHistory.replay) return tc("noun", "Replay");
    if (position.paused) return t("Paused, {delay} behind", { delay: formatAge(position.behindMicros) });
    if (position.byHand) return t("{delay} behind", { delay: formatAge(position.behindMicros) });
    return isLate ? t("{delay} late", { delay: formatAge(lateMicros) }) : t("Live · {role}", { role });
  });
  const filtered = $derived(!isUnfiltered(liveConnection.eventFilter));
  const isOfClass = $derived(contributions.of("owners") !== undefined);
  const healthTones = {
    [HealthState.UNSPECIFIED]: undefined,
    [HealthState.HEALTHY]: "good",
    [HealthState.DEGRADED]: "wait",
    [HealthState.UNAVAILABLE]: "bad",
  } as const;
  const positionTone = $derived.by(() => {
    if (connection.kind === "closed") return "bad";
    return connection.kind !== "attached" || showsEarlier || isLate ? "wait" : undefined;
  });

  let showsTools = $state(false);
  $effect(() => {
    if (liveConnection.filterDialogOpen || liveConnection.connectDialogOpen) showsTools = false;
  });

  function startRecording(): void {
    showsTools = false;
    void liveConnection.startRecording();
  }

  function startAfresh(): void {
    showsTools = false;
    void liveConnection.startAfresh();
  }

  let wasTroubled = false;
  $effect(() => {
    const { state } = liveHealth;
    if (state === HealthState.UNSPECIFIED) return;
    if (wasTroubled && state === HealthState.HEALTHY) announcer.announce(t("The cluster is healthy again."));
    wasTroubled = state !== HealthState.HEALTHY;
  });
</script>

<Badge
  label={showsEarlier ? t("{health} now", { health: liveHealth.word }) : liveHealth.word}
  title={t("The health of the cluster now")}
  tone={healthTones[liveHealth.state]}
>
  <b>{liveHealth.word}</b>
  <HealthFacts isComplete />
</Badge>
<Badge label={positionLabel} title={t("Live cluster")} tone={positionTone} bind:open={showsTools}>
  <p>{contributions.words.about}</p>
  {#if !isOfClass && connection.kind === "attached"}
    <span class="muted" title={t("Pages that show this cluster, including this one")}>
      {tn(live?.viewers ?? 1, "{count} viewer", "{count} viewers")}
    </span>
  {/if}
  {#if !contributions.of("follows")}
    <div class="button-row">
      {#if !liveConnection.recordingStart}
        <button
          class="btn"
          type="button"
          disabled={connection.kind !== "attached"}
          title={t("Starts a recording of all events from now on")}
          onclick={startRecording}
        >
          {t("Record from now")}
        </button>
      {/if}
      <button
        class="btn"
        type="button"
        disabled={onScreen.headSeq === 0}
        title={t("Saves all events that this page still has to a file")}
        onclick={() => void liveConnection.save()}
      >
        {liveConnection.recordingStart ? t("Save all") : t("Save recording")}
      </button>
      {#if !filtered && !shownHistory.replay && onScreen.can(Capability.FILTER_EVENTS)}
        <button
          class="btn"
          type="button"
          aria-haspopup="dialog"
          title={t("Choose which events are shown")}
          onclick={() => (liveConnection.filterDialogOpen = true)}
        >
          {t("Showing: everything")}
        </button>
      {/if}
      {#if !isOfClass}<button class="btn" type="button" onclick={() => (liveConnection.connectDialogOpen = true)}>
          {t("Connect…")}
        </button>{/if}
      {#if connection.kind === "attached" && hello?.capabilities.includes(Capability.START_AFRESH)}
        <ConfirmButton label={t("Start afresh")} yes={t("Delete all data")} onconfirm={startAfresh}>
          <p>
            {t(
              "All keys, regions and added stores of this cluster are deleted, and so is its history. An empty cluster takes its place, for everybody who uses it.",
            )}
          </p>
          <p><Rich message={msg("This cannot be undone. To keep the keys, first run <code>raftplay ctl export backup.gz</code>.")} /></p>
        </ConfirmButton>
      {/if}
    </div>
  {/if}
</Badge>
{#if shownHistory.replay || (behindOnPurpose && connection.kind === "attached" && !contributions.of("follows"))}
  <button class="btn primary" type="button" onclick={() => liveConnection.skipToPresent()}>{t("Back to now")}</button>
{/if}
<!-- The filter is about the present. -->
{#if filtered && !shownHistory.replay}
  <button
    class="chip ellipsis wait"
    type="button"
    aria-haspopup="dialog"
    title={t("Choose which events are shown")}
    onclick={() => (liveConnection.filterDialogOpen = true)}
  >
    {t("Showing {events}", { events: describeLiveFilter(liveConnection.eventFilter) })}
  </button>
  <button class="quiet" type="button" onclick={() => void liveConnection.showEverything()}>{t("Show everything")}</button>
{/if}
{#if liveConnection.recordingStart}
  {const { moment, when } = $derived(liveConnection.recordingStart)}
  <button
    class="btn primary"
    type="button"
    title={t("Saves all events since then to a file")}
    onclick={() => void liveConnection.save(moment)}
  >
    {t("Save since {time}", { time: when })}
  </button>
{/if}

<ConnectDialog />
<EventFilterDialog />

<style>
  /* Not a flexbox, because only a line of text can end in an ellipsis. */
  .chip {
    display: inline-block;
    min-width: 3.4rem;
    border-color: currentColor;
  }
</style>
