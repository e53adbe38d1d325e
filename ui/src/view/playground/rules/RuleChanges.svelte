<!-- The changes that can be made to one rule, each with its switch. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { bugDescriptions } from "../../../model/words/describe/plantedBugs";
  import type { Bug } from "../../../pb/sessionpb/v1/fault_pb";
  import ShowWhatBreaks from "../find/ShowWhatBreaks.svelte";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { canChangeRules, changeRule, tryBoth } from "./changeRules";

  const { changes }: { changes: readonly Bug[] } = $props();
  const id = $props.id();
  const active = $derived(changes.filter((change) => chosenRun.config?.bugs.includes(change)));

  /** The switch follows the run, which may also stay as it is. */
  function toggle(event: MouseEvent, change: Bug): void {
    event.preventDefault();
    void changeRule(change, !active.includes(change));
  }
</script>

<details>
  <summary class={{ bad: active.length > 0 }}>
    {#each active as change (change)}
      <span>{t("Changed: {name}", { name: bugDescriptions[change].name })}</span>
    {:else}
      {canChangeRules() ? t("Change this rule") : t("What if it were changed?")}
    {/each}
  </summary>
  {#each changes as change (change)}
    <div class="change">
      <label>
        <input
          type="checkbox"
          checked={active.includes(change)}
          disabled={!canChangeRules()}
          aria-describedby="{id}-{change}"
          onclick={(event) => toggle(event, change)}
        />
        {bugDescriptions[change].name}
      </label>
      <p id="{id}-{change}" class="muted">{bugDescriptions[change].effect}</p>
      <p class="actions">
        <ShowWhatBreaks bug={change} />
        {#if active.includes(change) && canChangeRules()}
          <button class="as-link" type="button" onclick={() => void tryBoth()}>{t("Try both")}</button>
        {/if}
      </p>
    </div>
  {/each}
  {#if !canChangeRules()}<p class="muted">{t("Rules can be changed only in the playground.")}</p>{/if}
</details>

<style>
  details {
    margin: 0 0.45rem 0.3rem;
    font-size: 0.925rem;
  }

  summary {
    padding-block: 0.15rem;
    cursor: pointer;
  }

  summary:not(.bad) {
    color: var(--link);
  }

  summary span + span {
    display: block;
  }

  .change {
    margin-block: 0.35rem;
  }

  label {
    display: flex;
    align-items: baseline;
    gap: 0.5rem;
    font-weight: 600;
  }

  input {
    accent-color: var(--bad);
  }

  .change p {
    margin-left: 1.5rem;
  }

  .actions {
    display: flex;
    flex-wrap: wrap;
    gap: 0 1rem;
  }
</style>
