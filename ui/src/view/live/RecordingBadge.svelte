<!-- Information about the recording that is shown. -->
<script lang="ts">
  import { t, tn, locale } from "../../i18n";
  import { storeName, wordStoreName } from "../../model/words/describe";
  import { formatDuration, formatSeries, joinClauses, joinFacts, withDetail } from "../../model/words/format";
  import { withoutNames } from "../../source/recording/anonymousRecording";
  import { encodeRecording } from "../../source/recording/recording";
  import { router } from "../session/navigation/router.svelte";
  import { shownHistory } from "./history/shownHistory.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import Badge from "../widgets/Badge.svelte";
  import Dialog from "../widgets/Dialog.svelte";
  import { downloadRecording } from "./connection/liveConnection.svelte";
  import { openedRecording } from "../session/openedRecording.svelte";
  import { wordPhrase } from "../../model/words/phrase";

  const { opened, shown, saved, isFromLogs, hasEvents, hasTimes, hasDate } = openedRecording;
  const { segments, wallMicros } = shown!;
  const first = segments[0].keyframe!.timeMicros;
  const last = segments[segments.length - 1];
  const end = last.events.at(-1)?.timeMicros ?? last.keyframe!.timeMicros;
  const gapEvents = segments.reduce((sum, s) => sum + Number(s.gap?.events ?? 0n), 0);
  const began = new Date(Number((wallMicros + first) / 1000n));
  // Other times are as in the logs.
  const when = $derived(
    isFromLogs ? began.toISOString().slice(0, 10) : wallMicros > 0n ? began.toLocaleString(locale()) : t("unknown date"),
  );
  const facts = $derived(
    joinFacts([hasDate && when, hasTimes && formatDuration(Number(end - first)), tn(onScreen.headSeq, "{count} event", "{count} events")]),
  );
  const titles = $derived(
    opened!.clusters.map((cluster, at) => {
      const { titlePhrase, title = "" } = opened!.answers[at] ?? {};
      return (
        wordPhrase(titlePhrase, title) ||
        formatSeries(cluster.segments[0].keyframe!.stores.map((s) => wordStoreName(s.name) || storeName(Number(s.id))))
      );
    }),
  );
  const kind = $derived(isFromLogs ? t("From logs") : t("Recording"));
  let showsDetails = $state(false);
  let saving = $state(false);
  let anonymous = $state(false);

  async function save(): Promise<void> {
    downloadRecording(await encodeRecording(anonymous ? withoutNames(saved()) : saved()));
    saving = showsDetails = false;
  }

  function openAnother(): void {
    showsDetails = false;
    dialogs.files = true;
  }
</script>

<Badge label={withDetail(kind, contributions.activity.title)} title={kind} bind:open={showsDetails}>
  <span class="name">{contributions.activity.title}</span>
  {#if (hasEvents || !isFromLogs) && !shownHistory.replay}
    <span class="muted">
      {joinClauses([facts, gapEvents > 0 && tn(gapEvents, "{count} more was not recorded", "{count} more were not recorded")])}
    </span>
  {/if}
  {#if !contributions.of("follows")}
    {#if isFromLogs}<button class="btn" type="button" onclick={() => (saving = true)}>{t("Save recording…")}</button>{/if}
    {#if onScreen.isInferred}<button class="btn" type="button" onclick={() => void save()}>{t("Save recording")}</button>{/if}
    <button class="btn" type="button" onclick={openAnother}>{t("Open…")}</button>
  {/if}
</Badge>
{#if shownHistory.replay}<button class="btn primary" type="button" onclick={() => shownHistory.endReplay()}>
    {t("Back to the recording")}
  </button>{/if}
{#if opened!.clusters.length > 1}
  <select
    class="field"
    aria-label={openedRecording.isOfTiKV ? t("Region") : t("Cluster")}
    onchange={(e) => router.navigate({ kind: "recording", file: opened!.id, cluster: e.currentTarget.selectedIndex })}
  >
    {#each opened!.clusters as cluster, at (at)}
      <option selected={cluster === shown}>{titles[at]}</option>
    {/each}
  </select>
{/if}

<Dialog bind:open={saving} title={t("Save recording")}>
  <p>{t("The file has what this page shows, and not the logs themselves. Anybody can open it here, without a server.")}</p>
  <label><input type="checkbox" bind:checked={anonymous} /> {t("Remove names and addresses")}</label>
  <div class="button-row end"><button class="btn primary" type="button" onclick={() => void save()}>{t("Save")}</button></div>
</Dialog>

<style>
  .name {
    overflow-wrap: anywhere;
  }

  .field {
    width: auto;
    min-width: 5rem;
    max-width: 20rem;
  }

  p {
    max-width: 30rem;
  }
</style>
