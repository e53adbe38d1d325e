<!-- The health and the traffic of a live cluster: above the stage, and behind its badge. -->
<script lang="ts">
  import { fromCore, t, tn } from "../../../i18n";
  import { replaceStore } from "../../../model/actions/builders";
  import { storeName } from "../../../model/words/describe";
  import { withDetail } from "../../../model/words/format";
  import { memberOn } from "../../../model/state/members";
  import { Capability, type StoreUnreachable } from "../../../pb/sessionpb/v1/session_pb";
  import { router } from "../../session/navigation/router.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import WholeFlags from "../../widgets/WholeFlags.svelte";
  import HealthNotice from "./HealthNotice.svelte";
  import { panels } from "../../session/panels.svelte";
  import { liveConnection } from "./liveConnection.svelte";
  import { liveHealth } from "./liveHealth.svelte";
  import { describeReplacement } from "./statusText";
  import { formatTimeOfDay } from "../../widgets/timeOfDay";

  /** isComplete: it lists all problems, and not only the worst. */
  const { isComplete = false }: { isComplete?: boolean } = $props();

  const { connection, status: live } = $derived(liveConnection);
  const { replicas, problems } = $derived(liveHealth);
  const traffic = $derived(isComplete ? null : contributions.activity.traffic);
  const unreachable = $derived((live?.unreachable ?? []).filter((u) => !contributions.of("hasLeft")?.(Number(u.storeId))));

  const leaderChanged = $derived(
    onScreen.run.events?.summary.marks.some(({ event }) => event.body.case === "foundInLog" && event.body.value.leaderChange.length > 0),
  );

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

  function explain(): void {
    liveConnection.explained = true;
    panels.show("explanation");
  }
</script>

<div class={{ brief: !isComplete }}>
  {#if connection.kind === "waiting" || connection.kind === "closed"}
    <span class={{ bad: connection.kind === "closed" }}><WholeFlags text={connection.sentence} /></span>
    <div class="last-line">
      {#if connection.kind === "waiting"}
        <button class="as-link" type="button" onclick={() => liveConnection.retryNow()}>{t("Try now")}</button>
      {:else if !connection.token && router.route.kind === "live"}
        <button class="as-link" type="button" onclick={() => void router.navigate(router.playground)}>{t("Go to the playground")}</button>
      {/if}
    </div>
  {:else if !liveConnection.isSilent}
    {#if health}<HealthNotice {health} {isComplete} />{/if}
    {#if replacement}<span class={{ bad: replacement.problem !== "" }}>{describeReplacement(replacement)}</span>{/if}
    <!-- With a problem of etcd, nothing is said about replicas. -->
    {#if replicas && problems.size === 0 && (!replacement || replacement.ended)}
      <span class={{ bad: !replicas.full, muted: replicas.full }} title={replicas.detail}>{replicas.label}</span>
    {/if}
    {#each problems as problem (problem)}<span class="bad">{fromCore(problem)}</span>{/each}
    {#each unreachable as store (store.storeId)}
      {const needed = $derived(isNeeded(store))}
      <span class={{ bad: needed, muted: !needed }} title={needed ? fromCore(store.reason) : t("No region has a replica on it")}>
        {describeUnreachable(store)}
      </span>
    {/each}
    <div class="last-line">
      {#if traffic}
        <span class="muted">{tn(traffic.answeredPerSecond, "{count} answer a second", "{count} answers a second")}</span>
        {#if traffic.failedPerSecond}<span class="wait">
            {tn(traffic.failedPerSecond, "{count} is an error or a redirect", "{count} are errors or redirects")}
          </span>{/if}
      {/if}
      {#if replacement && onScreen.can(Capability.REPLACE_STORES) && (!replacement.ended || replacement.problem)}
        <button class="as-link" type="button" onclick={() => void commands.act(replaceStore(Number(replacement.storeId), 0))}>
          {replacement.ended ? t("Dismiss") : t("Stop replacing")}
        </button>
      {/if}
      {#if leaderChanged && !liveConnection.explained && !isComplete}
        <button class="as-link" type="button" onclick={explain}>{t("Why did the leader change?")}</button>
      {/if}
    </div>
  {/if}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0 1rem;
    font-variant-numeric: tabular-nums;
    overflow-wrap: anywhere;
  }

  .brief {
    line-height: 1.15;
  }

  /* However many problems there are, the traffic and the buttons stay in view. */
  .brief .last-line {
    position: sticky;
    bottom: 0;
    flex-basis: 100%;
    background: var(--bg);

    /* At a finger's size, a link would take three of the four lines. */
    button {
      --touch-height: 0;
    }
  }
</style>
