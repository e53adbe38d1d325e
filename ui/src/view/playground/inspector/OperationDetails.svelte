<!-- One operation: its client, request and response, and whether a check found it in violation. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { formatRequest } from "../../../model/state/requests";
  import { describeResponse, clientName, storeName } from "../../../model/words/describe";
  import { outcomeLabels } from "../../../model/words/describe/operations";
  import { formatCount, formatDuration, formatSeconds } from "../../../model/words/format";
  import type { OperationSpan } from "../../../model/eventLog/eventLog";
  import { operationOutcome } from "../../../model/state/operationOutcome";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { historyCheck } from "../checks/historyCheck.svelte";
  import { eventList } from "../../session/eventList.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import PropertyList, { termRow, type Row } from "../../widgets/PropertyList.svelte";
  import Why from "./Why.svelte";

  interface Props {
    span: OperationSpan;
    /** All known operations, to find the other attempts. */
    operations: readonly OperationSpan[];
  }

  const { span, operations }: Props = $props();

  const operation = $derived(span.operation);
  const outcome = $derived(operationOutcome(operation));
  const first = $derived(operation.retryOf || operation.id);
  const attempts = $derived(operations.filter((o) => o.id === first || o.operation.retryOf === first));
  const response = $derived(operation.response ? describeResponse(operation.response, onScreen.cluster.peerStores) : null);
  const about = $derived({ kind: "operation", id: operation.id } as const);
  const canGo = $derived(onScreen.can(Capability.GO_BACK));

  const rows = $derived.by(() => {
    const list: Row[] = [
      [t("client"), operation.workloadClient > 0 ? t("{client}, a workload client", { client: clientName(operation.workloadClient) }) : t("you")],
      [t("request"), formatRequest(operation.request)],
      [t("outcome"), outcomeLabels[outcome]],
    ];
    if (response) list.push([t("response"), response.text]);
    if (response?.readDetail) list.push([tc("how it was served", "read"), response.readDetail]);
    if (operation.toStore > 0 || !operation.anyStore) list.push([t("sent to"), operation.toStore > 0 ? storeName(operation.toStore) : t("the leader")]);
    else if (outcome === "open") list.push([t("sent to"), t("no store yet: waiting for a leader")]);
    if (onScreen.regions.length > 1 && operation.request.header?.regionId) list.push(termRow("region", Number(operation.request.header.regionId)));
    list.push([tc("at a time", "started"), formatSeconds(operation.startedMicros)]);
    if (outcome === "open") list.push([t("pending for"), formatDuration(Math.max(0, onScreen.nowMicros - operation.startedMicros))]);
    else list.push([tc("at a time", "ended"), t("{time}, after {duration}", { time: formatSeconds(operation.endedMicros), duration: formatDuration(operation.endedMicros - operation.startedMicros) })]);
    if (attempts.length > 1) list.push([t("attempt"), tc("attempts", "{number} of {total}", { number: attempts.findIndex((o) => o.id === operation.id) + 1, total: attempts.length })]);
    if (historyCheck.violatingOperations.has(operation.id)) list.push([tc("noun", "check"), t("not linearizable")]);
    return list;
  });
</script>

<Why {about} until={span.endedSeq > 0 ? Infinity : eventList.seq} />
<PropertyList title={t("Operation {number}", { number: formatCount(operation.id) })} {rows} />
<div class="button-row">
  {#if span.startedSeq > 0 && canGo}
    <button class="btn" type="button" disabled={onScreen.seq === span.startedSeq} onclick={() => void playback.seek(span.startedSeq)}>{tc("of an operation", "Go to start")}</button>
  {/if}
  {#if span.endedSeq > 0 && canGo}
    <button class="btn" type="button" disabled={onScreen.seq === span.endedSeq} onclick={() => void playback.seek(span.endedSeq)}>{t("Go to response")}</button>
  {/if}
  {#each attempts as other, at (other.id)}
    {#if other.id !== operation.id}
      <button class="btn" type="button" onclick={() => sharedSelection.select({ kind: "operation", id: other.id })}>{t("Attempt {number}", { number: at + 1 })}</button>
    {/if}
  {/each}
</div>
