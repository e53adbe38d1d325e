<script lang="ts">
  import { untrack } from "svelte";
  import { t, tn } from "../../../i18n";
  import { setElectionTimeout } from "../../../model/actions/builders";
  import { askWhichIsMeant, readNumber } from "../../../model/command/typedNumber";
  import { plainQuantity } from "../../../model/command/typedText";
  import { storeName } from "../../../model/words/describe";
  import { formatDuration, joinSentences } from "../../../model/words/format";
  import { findPeer } from "../../../model/state/regions";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { commands } from "../../session/commands";
  import { onScreen } from "../../session/onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";

  const ticksMax = $derived(onScreen.hello?.limits?.electionTimeoutTicksMax ?? 0);
  let ticks = $state("10");
  let error = $state("");
  const storeId = $derived(dialogs.timeoutStoreId);

  const peer = $derived(
    findPeer(
      chosenRun.cluster.stores.find((s) => s.id === storeId),
      onScreen.regionId,
    ),
  );
  const elapsedTicks = $derived(peer?.timer.elapsedTicks ?? 0);
  const tickMicros = $derived(Number(chosenRun.config?.raft?.baseTickMicros ?? 0n));

  $effect(() => {
    if (storeId === 0) return;
    error = "";
    // Input is kept while the run continues in the background.
    ticks = String(untrack(() => peer?.timer.timeoutTicks) ?? 10);
  });

  async function set(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const readings = readNumber(plainQuantity(ticks)).filter(Number.isInteger);
    if (readings.length > 1) {
      error = askWhichIsMeant(ticks, readings.map(String));
      return;
    }
    const [ticksWanted = 0] = readings;
    if (ticksWanted < 1 || ticksWanted > ticksMax) {
      error = t("Enter a whole number of ticks from 1 to {ticksMax}.", { ticksMax });
      return;
    }
    error = await commands.actQuietly(setElectionTimeout(storeId, ticksWanted, onScreen.regionId));
    if (!error) dialogs.timeoutStoreId = 0;
  }
</script>

<Dialog bind:open={() => storeId > 0, () => (dialogs.timeoutStoreId = 0)} title={t("Election timeout of {store}", { store: storeName(storeId) })}>
  <form onsubmit={set}>
    <label for="timeout-ticks">{t("Timeout in ticks")}</label>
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
      {joinSentences([
        tickMicros > 0
          ? tn(elapsedTicks, "{count} tick has passed, and each takes {duration}.", "{count} ticks have passed, and each takes {duration}.", { duration: formatDuration(tickMicros) })
          : tn(elapsedTicks, "{count} tick has passed.", "{count} ticks have passed."),
        t("The new timeout applies until Raft chooses the next random one."),
      ])}
    </p>
    <div class="button-row end">
      <button class="btn" type="button" onclick={() => (dialogs.timeoutStoreId = 0)}>{t("Cancel")}</button>
      <button class="btn primary" type="submit">{t("Set")}</button>
    </div>
  </form>
</Dialog>
