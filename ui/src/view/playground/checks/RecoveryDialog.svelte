<!-- Whether every region becomes available again: first as things stand, and if not, after repairs. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { fromCore, t } from "../../../i18n";
  import { recoveryTitle, describeRegionRecovery } from "../../../model/words/describe/recovery";
  import { capitalize, toSentence } from "../../../model/words/format";
  import type { RecoveryResult } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { commands } from "../../session/commands";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import Dialog from "../../widgets/Dialog.svelte";

  let asThingsStand = $state.raw<RecoveryResult | null>(null);
  let repaired = $state.raw<RecoveryResult | null>(null);
  let lagging = $state.raw<readonly string[]>([]);
  let working = $state(false);
  let error = $state("");
  /** Increases with each check, so that results of earlier ones are ignored. */
  let checks = 0;
  const results = $derived([asThingsStand, repaired].filter((r) => r !== null));
  const work = $derived(onScreen.status?.work);
  const percent = $derived(work && work.total > 0n ? Math.min(100, Math.floor(Number((work.done * 100n) / work.total))) : 0);

  // The run is paused while the dialog is open.
  $effect(() => (dialogs.recovery ? untrack(() => playback.pauseForNow()) : undefined));
  $effect(() => {
    if (dialogs.recovery) untrack(() => void check());
  });

  async function check(): Promise<void> {
    asThingsStand = repaired = null;
    lagging = [];
    const result = await ask(0, true);
    if (!result) return;
    asThingsStand = result;
    // Only a check with repairs goes on until every member has caught up.
    if (result.recovers) await ask(0, false);
    // Without any data, no repair helps.
    else if (result.regions.length > 0) await checkRepairs(0);
  }

  /** The seed determines which quorum is repaired; 0: one that needs few repairs. */
  async function checkRepairs(seed: number): Promise<void> {
    repaired = null;
    repaired = await ask(seed, false);
  }

  async function ask(seed: number, withoutHealing: boolean): Promise<RecoveryResult | null> {
    const number = ++checks;
    working = true;
    error = "";
    const reply = await commands.ask({ case: "checkRecovery", value: { seed: BigInt(seed), withoutHealing } });
    if (number !== checks) return null;
    working = false;
    if (reply?.result.case === "recovery") {
      lagging = reply.result.value.lagging;
      return reply.result.value;
    }
    error = toSentence(reply?.failure ? fromCore(reply.failure) : t("The simulation did not respond. The cluster has not changed. Try again."));
    return null;
  }
</script>

<Dialog bind:open={dialogs.recovery} title={t("Will it recover?")}>
  <p class="muted">
    {t("The cluster recovers if every region becomes available again. This is checked in a copy of the run. Your run does not change.")}
  </p>
  <div class="result column" aria-live="polite">
    {#each results as result (result)}
      <p class="title {result.recovers ? 'good' : 'bad'}">{recoveryTitle(result, chosenRun.cluster)}</p>
      {#if result.regions.length === 0}
        <p>{toSentence(fromCore(result.message))}</p>
      {:else}
        <table>
          <thead><tr><th>{t("Region")}</th><th>{t("Available")}</th><th>{t("Details")}</th></tr></thead>
          <tbody>
            {#each result.regions as region (region.regionId)}
              <tr>
                <td>{region.regionId}</td>
                <td class={region.serves ? "good" : "bad"}>{region.serves ? t("yes") : t("no")}</td>
                <td>{describeRegionRecovery(region)}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      {/if}
    {/each}
    {#if lagging.length > 0}
      <p class="title bad">{t("But not every member catches up, even after all faults are repaired")}</p>
      {#each lagging as clause (clause)}<p>{toSentence(fromCore(clause))}</p>{/each}
    {/if}
    {#if working}
      <p role="status">{work?.description ? t("{work}…", { work: capitalize(fromCore(work.description)) }) : t("Checking…")}</p>
      <progress max="100" value={percent} aria-label={t("Progress")}></progress>
    {/if}
    {#if error}<p class="bad" role="alert">{error}</p>{/if}
    {#if repaired}<p class="muted">{t("Other repairs may help as well.")}</p>{/if}
  </div>
  <div class="button-row end">
    {#if repaired}
      <button class="btn" type="button" disabled={working} onclick={() => void checkRepairs(1 + (crypto.getRandomValues(new Uint32Array(1))[0] % 1_000_000))}>
        {t("Check another quorum")}
      </button>
    {/if}
    <button class="btn primary" type="button" onclick={() => (dialogs.recovery = false)}>{t("Close")}</button>
  </div>
</Dialog>

<style>
  .result {
    min-height: 5rem;
  }

  .title {
    font-size: 1.15rem;
    font-weight: 600;
  }

  progress {
    accent-color: var(--focus);
  }
</style>
