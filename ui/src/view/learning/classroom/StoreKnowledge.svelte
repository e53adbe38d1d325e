<!-- What the store on this device knows: its term, whom it believes to be the leader, its log, and the messages that have reached it. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { isHeartbeat } from "../../../model/state/messageFate";
  import { describeEntryState, displayRoleLabel, messageDetail, messageTypeLabel, storeName, storeNames } from "../../../model/words/describe";
  import { displayRole } from "../../../model/state/members";
  import { findPeer } from "../../../model/state/regions";
  import { describeEntry } from "../../../model/words/describe/entries";
  import { onScreen } from "../../session/onScreen.svelte";
  import { termColour } from "../../widgets/termColour";
  import PropertyList, { termRow } from "../../widgets/PropertyList.svelte";
  import { messagesLabel } from "../../../model/words/describe/messages";

  const shownMax = 6;
  const searchedMax = 500;
  /** Followers hear from a leader three times a second. */
  const heartbeatMicros = 1_500_000;

  const store = $derived(onScreen.cluster.stores[0]);
  const peer = $derived(store && findPeer(store, onScreen.regionId));
  const arrived = $derived(onScreen.eventLog.events.slice(-searchedMax).filter((e) => e.kind === "messageDelivered" && e.message).reverse());
  const heartbeats = $derived(arrived.filter((e) => isHeartbeat(e.message!.type) && e.timeMicros > onScreen.nowMicros - heartbeatMicros).map((e) => e.message!));
  const heartbeatsFrom = $derived(storeNames([...new Set(heartbeats.map((m) => m.from))].sort()));
  const others = $derived(arrived.filter((e) => !isHeartbeat(e.message!.type)).slice(0, shownMax));
</script>

{#if peer}
  {const role = $derived(displayRole(store, peer))}
  <PropertyList
    title={t("What it knows")}
    rows={[
      [t("role"), displayRoleLabel(role, onScreen.regionId), undefined, role === "none" || role === "waiting" ? undefined : role],
      termRow("term", peer.term),
      termRow("voted for", peer.vote ? storeName(peer.vote) : tc("voted for", "none")),
      termRow("leader", peer.leader ? storeName(peer.leader) : t("unknown")),
    ]}
  />
  <section aria-label={t("Log")}>
    <h2>{t("Log")}</h2>
    <table>
      <thead><tr><th>{t("Index")}</th><th>{t("Term")}</th><th>{t("Command")}</th><th>{t("State")}</th></tr></thead>
      <tbody>
        {#each peer.entries.slice(-shownMax).reverse() as entry (entry.index)}
          {const state = $derived(describeEntryState(peer, entry.index))}
          <tr>
            <td>{entry.index}</td>
            <td style:color={termColour(entry.term)}>{entry.term}</td>
            <td>{describeEntry(entry)}</td>
            <td class="{state.tone} nowrap">{state.label}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  </section>
  <section aria-label={t("What has just arrived")}>
    <h2>{t("What has just arrived")}</h2>
    <ul>
      <li class="muted">{heartbeatsFrom ? t("{messages} from {stores}", { messages: messagesLabel(heartbeats[0].type), stores: heartbeatsFrom }) : t("no heartbeats")}</li>
      {#each others as { seq, message } (seq)}
        <li>{t("{type} from {store}: {detail}", { type: messageTypeLabel(message!.type), store: storeName(message!.from), detail: messageDetail(message!) })}</li>
      {/each}
    </ul>
  </section>
{/if}

<style>
  section {
    width: 100%;
  }

  li {
    padding: 0.15rem 0;
  }
</style>
