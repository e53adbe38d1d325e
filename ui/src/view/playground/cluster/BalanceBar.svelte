<!-- Starts and stops a balance, and says how far it is. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { balance } from "../../../model/actions/builders";
  import { isBalancing, listBalanceDetails, summarizeBalance, warnOfSingleReplicas } from "../../../model/words/describe/balance";
  import { toSentence } from "../../../model/words/format";
  import { BalanceStage } from "../../../pb/sessionpb/v1/event_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";

  const progress = $derived(chosenRun.balance);
  const running = $derived(progress !== undefined && isBalancing(progress));
  const keeps = $derived(running && progress?.request?.keep === true);
  const isPlan = $derived(progress?.stage === BalanceStage.PLANNED);
  const details = $derived(progress ? listBalanceDetails(progress) : []);
  const warning = $derived(progress ? warnOfSingleReplicas(progress) : "");
  const hasControls = $derived(onScreen.can(Capability.BALANCE) && !contributions.activity.guided);

  /** 0: each region keeps its number. It follows a balance that is running or planned, until another number is chosen. */
  const votersRequested = $derived(running || isPlan ? (progress?.request?.voters ?? 0) : 0);
  let voters = $derived(votersRequested);
  // An even number survives no more failures than the odd one below it, so it has to be typed.
  const voterChoices = $derived(
    Array.from({ length: Math.max(chosenRun.cluster.stores.length, voters) }, (_, at) => at + 1).filter((n) => n % 2 === 1 || n === voters),
  );

  const stop = () => void commands.act(balance({ stop: true }));

  /** A balance that is running, or a plan that is shown, keeps the stores that it names. */
  function start(keep: boolean): void {
    const settings = { voters, keep };
    void commands.act((cluster, isOther) => {
      const own = isOther ? cluster.balance : onScreen.balance;
      const isCurrent = own && (isBalancing(own) || own.stage === BalanceStage.PLANNED);
      const { withStoreIds, withoutStoreIds } = (isCurrent && own.request) || {};
      return balance({ withStoreIds, withoutStoreIds, ...settings });
    });
  }

  /** The switch shows the cluster's state, so it does not move if the action is refused. */
  function onchange({ currentTarget }: { currentTarget: HTMLInputElement }): void {
    currentTarget.checked = keeps;
    if (keeps) stop();
    else start(true);
  }
</script>

{#if hasControls || progress}
  <div class="balance" role="group" aria-label={t("Balancing")}>
    {#if hasControls}
      <button class="btn" type="button" onclick={() => (running ? stop() : start(false))}>
        {running ? t("Stop balancing") : t("Balance")}
      </button>
      <label><input type="checkbox" role="switch" checked={keeps} {onchange} /> {t("Keep balanced")}</label>
      <label>
        {t("Voters per region")}
        <select class="field" bind:value={voters} disabled={running}>
          <option value={0}>{t("unchanged")}</option>
          {#each voterChoices as count (count)}<option value={count}>{count}</option>{/each}
        </select>
      </label>
    {/if}
    <div class={["text", { bad: progress?.stage === BalanceStage.FAILED }]}>
      {#if !progress}
        <span class="muted">
          {onScreen.can(Capability.ADD_STORES)
            ? t("Spreads replicas and leaders, also to stores that you add.")
            : t("Spreads replicas and leaders, also to stores that you start with {command}.", { command: "raftplay store --join" })}
        </span>
      {:else if details.length > (isPlan ? 0 : 1)}
        <details open={isPlan}>
          <summary>{toSentence(summarizeBalance(progress))}</summary>
          <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
          <ul tabindex="0" aria-label={t("Details of balancing")}>
            {#each details as detail, at (at)}<li>{toSentence(detail)}</li>{/each}
          </ul>
        </details>
      {:else}
        {toSentence(summarizeBalance(progress))}
      {/if}
      {#if warning}<div class="bad">{warning}</div>{/if}
    </div>
    {#if hasControls && progress && !running}<button class="as-link" type="button" onclick={stop}>{t("Dismiss")}</button>{/if}
  </div>
{/if}

<style>
  .balance {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 2px 12px;
  }
  label {
    white-space: nowrap;
  }
  input {
    vertical-align: middle;
  }
  .field {
    width: auto;
    min-height: 0;
    padding: 0.1rem 0.3rem;
  }
  .text {
    flex: 1 1 20em;
    min-width: 0;
    overflow-wrap: anywhere;
  }
  summary {
    cursor: pointer;
  }
  ul {
    max-height: 5em;
    margin: 0;
    padding-left: 1em;
    overflow-y: auto;
    list-style: none;
  }
</style>
