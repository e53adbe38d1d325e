<!-- The selection, or else the event that is shown: a message as the program wrote it, the node, and what was printed. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { describeEntry } from "../../../model/words/describe/entries";
  import { messageDetail, messageTitle } from "../../../model/words/describe/messages";
  import { clientName, describeStore, shownIndex, storeName } from "../../../model/words/describe/names";
  import { formatSeconds, joinFacts, withRemark } from "../../../model/words/format";
  import { messageFromProto } from "../../../model/state/reducer/fromProto";
  import type { Event } from "../../../pb/sessionpb/v1/event_pb";
  import { eventList } from "../../session/eventList.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import NodeOutput from "./NodeOutput.svelte";
  import { shownTest } from "./shownTest.svelte";

  const test = $derived(shownTest());
  const { lab, outputs } = $derived(test.report);
  const { selected } = $derived(sharedSelection);
  const event = $derived.by(() => {
    if (selected.kind === "message" || selected.kind === "operation") return test.eventAt(selected.id);
    if (selected.kind === "event") return test.eventAt(selected.seq);
    return selected.kind === "none" && !onScreen.playing ? test.eventAt(eventList.seq) : undefined;
  });
  const start = $derived(event && test.startOf(event));
  const end = $derived(start && test.endOf(start));

  const store = $derived.by(() => {
    const latest = selected.kind !== "event" && end && end.seq <= eventList.seq ? end : event;
    const chosen = selected.kind === "store" ? selected.id : selected.kind === "entry" ? selected.storeId : Number(latest?.storeId ?? 0);
    const id = chosen || test.storeId || (onScreen.region?.leader?.storeId ?? 1);
    return onScreen.cluster.stores.find((of) => of.id === id);
  });
  const peer = $derived(store?.peers[0]);
  const entry = $derived(selected.kind === "entry" ? peer?.entries.find(({ index }) => index === selected.index) : undefined);
  const now = $derived({ seq: eventList.seq, nowMicros: onScreen.nowMicros });
  const at = ({ timeMicros }: Event): { time: string } => ({ time: formatSeconds(Number(timeMicros)) });
</script>

{#snippet moment({ seq }: Event, words: string)}
  <button class="as-link" type="button" onclick={() => void playback.seek(Number(seq))}>{words}</button>
{/snippet}

<div class="test-details">
  {#if start?.body.case === "messageSent" && start.body.value.message}
    {const message = $derived(messageFromProto(start.body.value.message))}
    <section aria-label={t("Message")}>
      <h2>{messageTitle(message)}</h2>
      <pre translate="no">{#if start.method}<b>{start.method}</b><br />{/if}{start.text}</pre>
      <p class="muted">{t("Inferred: {facts}", { facts: messageDetail(message) })}</p>
      <p class="button-row">
        {@render moment(
          start,
          start.description && !lab ? t("repeated by the network at {time}", at(start)) : t("sent at {time}", at(start)),
        )}
        {#if end}{@render moment(
            end,
            end.body.case === "messageLost" ? t("lost at {time}", at(end)) : t("delivered at {time}", at(end)),
          )}{/if}
      </p>
    </section>
  {:else if start?.body.case === "operationStarted"}
    <section aria-label={t("Message")}>
      <h2>{clientName(start.body.value.operation?.workloadClient ?? 0)} → {storeName(Number(start.storeId))}</h2>
      {@render moment(start, t("sent at {time}", at(start)))}
      <pre translate="no">{start.text}</pre>
      {#if end}{@render moment(end, end.text ? t("answered at {time}", at(end)) : t("no answer until {time}", at(end)))}{/if}
      {#if end?.text}<pre translate="no">{end.text}</pre>{/if}
    </section>
  {:else if entry && store}
    <section>
      <h2>{withRemark(t("Entry {index} on {store}", { index: shownIndex(entry.index), store: storeName(store.id) }), t("inferred"))}</h2>
      <p>{joinFacts([t("term {term}", { term: entry.term }), describeEntry(entry)])}</p>
    </section>
  {:else if event && Number(event.seq) !== eventList.seq}
    <p>{@render moment(event, t("Go to event"))}</p>
  {/if}
  {#if store && peer}
    <section>
      <h2>{withRemark(describeStore(store, peer.regionId), peer.term > 0 ? t("inferred") : "")}</h2>
      <p>
        {joinFacts([
          peer.vote > 0 && t("voted for {store} in term {term}", { store: storeName(peer.vote), term: peer.term }),
          peer.lastIndex > 0 && t("log up to entry {index}", { index: shownIndex(peer.lastIndex) }),
          peer.commit > 0 && t("has sent the commit index {commit}", { commit: shownIndex(peer.commit) }),
          peer.applied > 0 && t("applied up to index {index}", { index: peer.applied }),
        ])}
      </p>
    </section>
  {/if}
  {#if lab}
    <NodeOutput title={t("Output of the test")} output={lab.output} {...now} />
  {:else if store}
    {#key store.id}
      <NodeOutput title={t("stderr of {store}", { store: storeName(store.id) })} output={outputs.at(store.id - 1)} {...now} />
    {/key}
  {/if}
</div>

<style>
  .test-details {
    display: flex;
    flex-direction: column;
    gap: 0.7rem;
    height: 100cqh;
    overflow-wrap: anywhere;
  }

  h2 {
    margin-bottom: 0.2rem;
  }

  pre {
    margin: 0.3rem 0;
    padding: 0.4rem 0.5rem;
    border-radius: 0.4rem;
    background: var(--bg);
    font: 0.925rem / 1.35 var(--mono);
    white-space: pre-wrap;
    word-break: break-all;
  }
</style>
