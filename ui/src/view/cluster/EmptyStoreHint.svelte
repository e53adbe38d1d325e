<!-- Says that a store has no replica, as after it was added, and offers to give it one. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { balance } from "../../model/actions/builders";
  import type { MenuAction } from "../../model/actions/membershipActions";
  import { memberActions } from "../../model/command/menus";
  import { storeName } from "../../model/words/describe";
  import { toSentence } from "../../model/words/format";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../session/chosenRun.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import type { MenuItem } from "../widgets/Menu.svelte";

  interface Props {
    storeId: number;
    onchoose: (item: MenuItem) => void;
  }

  const { storeId, onchoose }: Props = $props();

  const steps = $derived.by((): readonly MenuAction[] => {
    if (chosenRun.regions.length === 1 || !onScreen.can(Capability.BALANCE))
      return memberActions(chosenRun.cluster, onScreen.regionId, storeId);
    const detail = t("spreads replicas and leaders evenly over the stores that are up");
    return [{ name: t("Give it replicas"), detail, refusal: "", action: balance({ withStoreIds: [BigInt(storeId)] }) }];
  });
</script>

<div class="hint">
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

<style>
  .hint {
    margin-top: 0.6rem;
    padding-left: 0.6rem;
    border-left: 2px solid var(--focus);
  }

  p {
    margin: 0;
  }

  .steps {
    display: flex;
    flex-wrap: wrap;
    gap: 0 0.8rem;
  }

  button:disabled {
    color: var(--faint);
  }
</style>
