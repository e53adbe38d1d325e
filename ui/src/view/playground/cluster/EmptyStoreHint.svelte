<!-- Says that a store has no replica, as after it was added, and offers to give it one. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { balance } from "../../../model/actions/builders";
  import type { MenuAction } from "../../../model/actions/membershipActions";
  import { memberActions } from "../../../model/command/menus";
  import { memberOn } from "../../../model/state/members";
  import { storeName } from "../../../model/words/describe";
  import { toSentence } from "../../../model/words/format";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import type { MenuItem } from "../../widgets/menuItem";

  interface Props {
    onchoose: (item: MenuItem) => void;
  }

  const { onchoose }: Props = $props();

  /** The newest store, if it runs and no region has it as a member; otherwise 0. */
  const storeId = $derived.by(() => {
    const newest = chosenRun.cluster.stores.at(-1);
    if (!newest?.up || chosenRun.regions.length === 0) return 0;
    return chosenRun.regions.some((r) => memberOn(r.region, newest.id)) ? 0 : newest.id;
  });

  const steps = $derived.by((): readonly MenuAction[] => {
    if (chosenRun.regions.length === 1 || !onScreen.can(Capability.BALANCE))
      return memberActions(chosenRun.cluster, onScreen.regionId, storeId);
    const detail = t("spreads replicas and leaders evenly over the stores that are up");
    return [{ name: t("Give it replicas"), detail, refusal: "", action: balance({ withStoreIds: [BigInt(storeId)] }) }];
  });
</script>

{#if storeId > 0 && onScreen.can(Capability.CHANGE_REGIONS)}
  <div class="notice">
    <p role="status">{t("{store} runs, but has no replica.", { store: storeName(storeId) })}</p>
    <div class="steps">
      {#each steps as step (step.name)}
        <button
          class="as-link"
          type="button"
          disabled={step.refusal !== ""}
          title={toSentence(step.refusal || step.detail)}
          onclick={() => onchoose(step)}
        >
          {step.name}
        </button>
      {/each}
    </div>
  </div>
{/if}

<style>
  .steps {
    display: flex;
    flex-wrap: wrap;
    gap: 0 0.8rem;
  }

  button:disabled {
    color: var(--faint);
  }
</style>
