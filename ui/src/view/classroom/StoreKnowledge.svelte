<!-- What the store on this device knows: its term, whom it believes to be the leader, its log, and the messages that have reached it. -->
<script lang="ts">
  import { describeEntryState, isHeartbeat, messageDetail, messageTypeLabel, storeName, storeNames } from "../../model/describe";
  import { displayRole } from "../../model/members";
  import { findPeer } from "../../model/regions";
  import { session } from "../session/session.svelte";
  import { termColour } from "../widgets/termColour";
  import PropertyList from "../widgets/PropertyList.svelte";

  const shownMax = 6;
  const searchedMax = 500;
  /** Followers hear from a leader three times a second. */
  const heartbeatMicros = 1_500_000;

  const store = $derived(session.cluster.stores[0]);
  const peer = $derived(store && findPeer(store, session.regionId));
  const arrived = $derived(session.history.events.slice(-searchedMax).filter((e) => e.kind === "messageDelivered" && e.message).reverse());
  const heartbeats = $derived(arrived.filter((e) => isHeartbeat(e.message!.type) && e.timeMicros > session.nowMicros - heartbeatMicros).map((e) => e.message!));
  const heartbeatsFrom = $derived(storeNames([...new Set(heartbeats.map((m) => m.from))].sort()));
  const others = $derived(arrived.filter((e) => !isHeartbeat(e.message!.type)).slice(0, shownMax));
</script>

{#if peer}
  <PropertyList
    title="What it knows"
    rows={[
      ["role", displayRole(store, peer)],
      ["term", peer.term],
      ["voted for", peer.vote ? storeName(peer.vote) : "none"],
      ["leader", peer.leader ? storeName(peer.leader) : "unknown"],
    ]}
  />
  <section aria-label="Log">
    <h2>Log</h2>
    <table>
      <thead><tr><th>Index</th><th>Term</th><th>Command</th><th>State</th></tr></thead>
      <tbody>
        {#each peer.entries.slice(-shownMax).reverse() as entry (entry.index)}
          {@const state = describeEntryState(peer, entry.index)}
          <tr>
            <td>{entry.index}</td>
            <td style:color={termColour(entry.term)}>{entry.term}</td>
            <td>{entry.description}</td>
            <td class="{state.tone} nowrap">{state.label}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  </section>
  <section aria-label="What has just arrived">
    <h2>What has just arrived</h2>
    <ul>
      <li class="muted">{heartbeatsFrom ? `${messageTypeLabel(heartbeats[0].type)}s from ${heartbeatsFrom}` : "no heartbeats"}</li>
      {#each others as { seq, message } (seq)}
        <li>{messageTypeLabel(message!.type)} from {storeName(message!.from)}: {messageDetail(message!)}</li>
      {/each}
    </ul>
  </section>
{/if}

<style>
  section,
  table {
    width: 100%;
  }

  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }

  li {
    padding: 0.15rem 0;
  }
</style>
