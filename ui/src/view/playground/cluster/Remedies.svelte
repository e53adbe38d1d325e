<!-- Beside the stage's sentence: what is broken, and a button that repairs it. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { refusalReason } from "../../../model/actions/capabilities";
  import { storeName } from "../../../model/words/describe/names";
  import type { Fault } from "../../../model/actions/activeFaults";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { isSmallScreen } from "../../widgets/smallScreen";
  import { activeFaults, canRepair, healAll, repair } from "./faults.svelte";

  const isAllowed = (fault: Fault): boolean => fault.actions.every((action) => refusalReason(action, onScreen.can) === "");
  const faults = $derived(activeFaults.list.filter((fault) => canRepair(fault) && isAllowed(fault)));
  /** More would leave the sentence no room. */
  const separateMax = $derived(isSmallScreen() ? 1 : 2);

  function labelOf({ repairLabel, storeId }: Fault): string {
    return storeId > 0 && isSmallScreen() ? `${repairLabel} ${storeName(storeId)}` : repairLabel;
  }

  /** The button disappears with its fault, and the focus must not. */
  function press({ currentTarget, detail }: MouseEvent & { currentTarget: HTMLElement }, remedy: () => Promise<void>): void {
    // After the first click of a double-click, another remedy may be under the pointer.
    if (detail > 1) return;
    currentTarget.closest("main")?.querySelector<HTMLElement>("[role=group][tabindex]")?.focus({ preventScroll: true });
    sharedSelection.hover({ kind: "none" });
    void remedy();
  }
</script>

{#if faults.length > separateMax}
  <button class="btn" type="button" onclick={(event) => press(event, healAll)}>
    <small class={{ "visually-hidden": isSmallScreen() }}>{tn(faults.length, "{count} active fault", "{count} active faults")}</small>
    {t("Heal all")}
  </button>
{:else}
  {#each faults as fault (fault.key)}
    <button
      class="btn"
      type="button"
      title={fault.description}
      onmouseenter={() => fault.storeId > 0 && sharedSelection.hover({ kind: "store", id: fault.storeId })}
      onmouseleave={() => sharedSelection.hover({ kind: "none" })}
      onclick={(event) => press(event, () => repair(fault))}
    >
      <small class={isSmallScreen() ? "visually-hidden" : "ellipsis"}>{fault.description}</small>
      {labelOf(fault)}
    </button>
  {/each}
{/if}

<style>
  .btn {
    flex-direction: column;
    gap: 0;
    max-width: 11rem;
    padding: 0.15rem 0.6rem;
    border-color: var(--bad);
    font-weight: 600;
    line-height: 1.2;
  }

  .btn:only-child {
    max-width: 18rem;
  }

  small {
    max-width: 100%;
    color: var(--muted);
    font-size: 0.925rem;
    font-weight: 400;
  }

  @media (max-width: 860px) {
    .btn {
      padding-inline: 0.3rem;
      font-size: 0.925rem;
    }
  }
</style>
