<!-- The user's commands and their responses, newest first. The client on the stage shows the newest one, so it only
     appears here if there is more to it. Operations of workload clients are in the operations chart. -->
<script lang="ts">
  import { create } from "@bufbuild/protobuf";
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { addressed, type CommandTarget } from "../../../model/state/commandRouting";
  import { describeResponse, formatCommand, storeName, type ResponseDescription } from "../../../model/words/describe";
  import { formatDuration } from "../../../model/words/format";
  import type { Operation } from "../../../model/state/state";
  import { RequestHeaderSchema, type RaftCommandRequest } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";
  import { showRegion } from "../../session/showRegion";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { countColumns } from "../../widgets/fitText";

  interface Props {
    enabled: boolean;
    /** What the page itself said about the last line or step, if anything. It takes the place of a response that was there before. */
    message: unknown;
    /** Returns the store to which a command for a region is sent. */
    route: (regionId: number, request?: RaftCommandRequest) => CommandTarget;
    onsend: (storeId: number, request: RaftCommandRequest) => void;
  }

  const { enabled, message, route, onsend }: Props = $props();

  const shownMax = 50;
  /** A longer response may not fit on the stage. */
  const lengthOnStageMax = 46;
  let allShown = $state(false);
  const severalRegions = $derived(chosenRun.regions.length > 1);
  const listed = $derived(contributions.of("operations"));
  const ownOperations = $derived(listed ?? chosenRun.cluster.operations.filter((o) => o.workloadClient === 0));
  const operations = $derived(ownOperations.slice(-shownMax).reverse());

  /** The newest response, if it was there before the message; otherwise 0. */
  let readId = $state(0);
  $effect(() => {
    const given = Boolean(message);
    untrack(() => (readId = given && operations[0]?.response ? operations[0].id : 0));
  });

  const peerStores = $derived(chosenRun.cluster.peerStores);

  function describeOutcome(operation: Operation): ResponseDescription | null {
    return operation.response ? describeResponse(operation.response, peerStores) : null;
  }

  /** The current leader, if the command was refused because its store was not the leader; otherwise 0. */
  function findNewLeader(operation: Operation): number {
    const refused = operation.response?.header?.error?.reason.case === "notLeader";
    if (!refused) return 0;
    const now = route(Number(operation.request.header?.regionId ?? 0n)).storeId;
    return now !== operation.toStore ? now : 0;
  }

  /** Reports whether the list has more to say or to offer about a command than the client on the stage. */
  function addsToStage(operation: Operation, response: ResponseDescription | null): boolean {
    // The stage is covered, or a live cluster has gone on without it.
    if (sharedSelection.opened > 0 || arrangement.isStageCovered || (listed && !onScreen.playing)) return true;
    return response !== null && (countColumns(response.text) > lengthOnStageMax || response.leader > 0 || response.region > 0 || findNewLeader(operation) > 0);
  }

  const isNewestShown = $derived(operations.length > 0 && operations[0].id !== readId && addsToStage(operations[0], describeOutcome(operations[0])));
  const waitsForPlay = $derived(operations.length > 0 && !operations[0].response && !onScreen.playing && contributions.activity.ownsRun && !contributions.of("follows"));

  function describeTarget(operation: Operation): string {
    // A live cluster does not say where its client is.
    const storeId = operation.toStore || (onScreen.isSimulated ? 0 : route(Number(operation.request.header?.regionId ?? 0n), operation.request).storeId);
    return storeId > 0 ? `→ ${storeName(storeId)}` : t("waiting for a leader");
  }

  /** A new request, which gets its own sequence number. */
  function sendAgain(operation: Operation, storeId: number, regionId = 0): void {
    const header = create(RequestHeaderSchema, { readMode: operation.request.header?.readMode });
    onsend(storeId, addressed({ ...operation.request, header }, regionId, Number(operation.request.header?.regionId ?? 0n)));
  }

  function sendToRegion(operation: Operation, regionId: number): void {
    showRegion(regionId);
    sendAgain(operation, route(regionId).storeId, regionId);
  }
</script>

{#if operations.length === 0}
  {#if !message && !contributions.activity.guided && onScreen.lacks(Capability.READ) && onScreen.condition.kind !== "loading"}
    <p class="muted">{contributions.of("follows") ? t("You can only watch.") : contributions.words.noCommands}</p>
  {/if}
{:else}
  {#if waitsForPlay && !allShown}
    {#if !message && !isNewestShown}<p class="muted" aria-hidden="true">{t("Your command waits, because time stands still.")}</p>{/if}
    <button class="as-link beside play" type="button" onclick={() => void playback.pauseWhen("the client is answered", true)}>{t("Play until it is answered")}</button>
  {:else if operations.length > 1 || !isNewestShown}
    <button class={["as-link beside", { "needs-user": allShown }]} type="button" aria-expanded={allShown} onclick={() => (allShown = !allShown)}>{allShown ? t("Hide earlier") : t("Show earlier")}</button>
  {/if}
  <ol class="mono" aria-label={t("Responses")}>
    {#each operations as operation, at (operation.id)}
      {const response = $derived(describeOutcome(operation))}
      {const shown = $derived(allShown || (at === 0 && isNewestShown))}
      <li class={["response", { "visually-hidden": !shown }]}>
        {#if !listed}
          <button class="command" type="button" title={t("Follow this command")} tabindex={shown ? 0 : -1} onclick={() => panels.inspect({ kind: "operation", id: operation.id })}><b translate="no">{formatCommand(operation)}</b></button>
        {:else}
          <b translate="no">{formatCommand(operation)}</b>
        {/if}
        {#if severalRegions && Number(operation.request.header?.regionId ?? 0n) > 0}
          <span class="muted">#{operation.request.header?.regionId}</span>
        {/if}
        {#if response}
          <span translate={operation.response?.header?.error ? "yes" : "no"} class={response.tone === "unsure" ? "wait" : response.tone}>{response.text}</span>
          <!-- The stage has the latency of a live command, without the way to this page. -->
          {#if !listed && operation.endedMicros > operation.startedMicros}
            <span class="muted">{formatDuration(operation.endedMicros - operation.startedMicros)}</span>
          {/if}
          {#if response.readDetail}<span class="muted served">{response.readDetail}</span>{/if}
          {const next = $derived(response.leader > 0 ? response.leader : findNewLeader(operation))}
          {#if next > 0 && enabled && shown}
            <button class="as-link needs-user" type="button" onclick={() => sendAgain(operation, next)}>{t("Send to {store}", { store: storeName(next) })}</button>
          {:else if enabled && shown && chosenRun.regions.some((r) => r.id === response.region)}
            <button class="as-link needs-user" type="button" onclick={() => sendToRegion(operation, response.region)}>{t("Send to region {region}", { region: response.region })}</button>
          {/if}
        {:else}
          <span class="wait">{t("pending for {duration}", { duration: formatDuration(onScreen.nowMicros - operation.startedMicros) })}</span>
          <span class="muted">{onScreen.playing || !contributions.activity.ownsRun ? describeTarget(operation) : t("{destination}. Press Step or Play to continue.", { destination: describeTarget(operation) })}</span>
        {/if}
      </li>
    {/each}
  </ol>
{/if}

<style>
  .served {
    font: 1rem/1.4 var(--font);
  }

  ol {
    overflow-wrap: anywhere;
  }

  .command {
    padding: 0;
    text-align: left;
  }

  .command:hover {
    text-decoration: underline;
  }

  ol b {
    font-weight: 500;
  }

  /* The parent is a grid. */
  ol {
    grid-column: 1;
  }

  .beside {
    grid-area: 1 / 2;
    align-self: start;
  }

  .play {
    grid-row-end: span 2;
    max-width: 36cqw;
  }
</style>
