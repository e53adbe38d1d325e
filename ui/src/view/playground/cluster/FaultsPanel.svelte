<!-- The active faults, each with a button that repairs it. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import type { Fault } from "../../../model/actions/activeFaults";
  import { refusalReason } from "../../../model/actions/capabilities";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { activeFaults, canRepair, repair } from "./faults.svelte";

  const shownMax = 20;
  /** Instructions for the faults that this source supports. */
  const instructions = $derived.by(() => {
    if (onScreen.lacks(Capability.CRASH_STORES)) return t("Choose a link on the stage to cause a fault.");
    if (onScreen.lacks(Capability.CHANGE_LINKS)) return t("Choose a store on the stage to cause a fault.");
    if (onScreen.lacks(Capability.CONTROL_MESSAGES)) return t("Choose a store or a link on the stage to cause a fault.");
    return t("Choose a store, a link or a message on the stage to cause a fault.");
  });
  const faults = $derived(activeFaults.list);

  function repairRefusal(fault: Fault): string {
    return fault.actions.map((action) => refusalReason(action, onScreen.can)).find((refusal) => refusal !== "") ?? "";
  }
</script>

{#if faults.length === 0}
  <p class="muted">{instructions}</p>
{:else}
  <!-- svelte-ignore a11y_no_redundant_roles -->
  <ul role="list" aria-label={t("Faults")}>
    {#each faults.slice(0, shownMax) as fault (fault.key)}
      {const refusal = $derived(repairRefusal(fault))}
      <li
        onmouseenter={() => fault.storeId > 0 && sharedSelection.hover({ kind: "store", id: fault.storeId })}
        onmouseleave={() => sharedSelection.hover({ kind: "none" })}
      >
        <span>{fault.description}</span>
        <button
          class="as-link"
          hidden={!canRepair(fault)}
          type="button"
          disabled={refusal !== ""}
          title={refusal || undefined}
          aria-label={t("{action}: {fault}", { action: fault.repairLabel, fault: fault.description })}
          onclick={() => void repair(fault)}>{fault.repairLabel}</button
        >
      </li>
    {/each}
  </ul>
  {#if faults.length > shownMax}
    <p class="muted">{tn(faults.length - shownMax, "and {count} more", "and {count} more")}</p>
  {/if}
{/if}

<style>
  ul {
    display: flex;
    flex-direction: column;
    gap: 0.35rem;
  }

  li {
    display: flex;
    align-items: baseline;
    justify-content: space-between;
    gap: 0.6rem;
    padding-left: 0.6rem;
    border-left: 2px solid var(--bad);
  }

  li span {
    min-width: 0;
    overflow-wrap: anywhere;
  }

  li button {
    flex: none;
  }

  li button:disabled {
    color: var(--faint);
  }
</style>
