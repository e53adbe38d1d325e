<script lang="ts">
  import { untrack } from "svelte";
  import { setElectionTimeout } from "../../model/actions/builders";
  import { storeName } from "../../model/describe";
  import { formatDuration } from "../../model/format";
  import { findPeer } from "../../model/regions";
  import { dialogs } from "../session/dialogs.svelte";
  import { session } from "../session/session.svelte";
  import Dialog from "../widgets/Dialog.svelte";

  const ticksMax = $derived(session.hello?.limits?.electionTimeoutTicksMax ?? 0);
  let ticks = $state("10");
  let error = $state("");
  const storeId = $derived(dialogs.timeoutStoreId);

  const peer = $derived(
    findPeer(
      session.cluster.stores.find((s) => s.id === storeId),
      session.regionId,
    ),
  );
  const tickMicros = $derived(Number(session.config?.raft?.baseTickMicros ?? 0n));

  $effect(() => {
    if (storeId === 0) return;
    error = "";
    // Input is kept while the run continues in the background.
    ticks = String(untrack(() => peer?.timer.timeoutTicks) ?? 10);
  });

  async function set(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const ticksWanted = Number(ticks.trim());
    if (!Number.isInteger(ticksWanted) || ticksWanted < 1 || ticksWanted > ticksMax) {
      error = `Enter a whole number of ticks from 1 to ${ticksMax}.`;
      return;
    }
    const id = storeId;
    if ((await session.act(setElectionTimeout(id, ticksWanted, session.regionId))) === null) {
      error = session.notice?.sentence ?? "The simulation refused the change. Nothing has changed.";
      session.notice = null;
      return;
    }
    dialogs.timeoutStoreId = 0;
  }
</script>

<Dialog bind:open={() => storeId > 0, () => (dialogs.timeoutStoreId = 0)} title="Election timeout of {storeName(storeId)}">
  <form onsubmit={set}>
    <label for="timeout-ticks">Timeout in ticks</label>
    <input
      id="timeout-ticks"
      class="field mono"
      inputmode="numeric"
      autocomplete="off"
      bind:value={ticks}
      aria-invalid={error !== ""}
      aria-describedby={error ? "timeout-wrong" : "timeout-note"}
    />
    {#if error}<p id="timeout-wrong" class="bad" role="alert">{error}</p>{/if}
    <p id="timeout-note" class="muted">
      {peer?.timer.elapsedTicks ?? 0} ticks have passed{tickMicros > 0 ? `, and each takes ${formatDuration(tickMicros)}` : ""}. The new
      timeout applies until Raft chooses the next random one.
    </p>
    <div class="button-row end">
      <button class="btn" type="button" onclick={() => (dialogs.timeoutStoreId = 0)}>Cancel</button>
      <button class="btn primary" type="submit">Set</button>
    </div>
  </form>
</Dialog>
