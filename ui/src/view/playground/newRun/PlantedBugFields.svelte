<!-- Chooses bugs to plant in the stores of a new run. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { bugGroups, bugDescriptions } from "../../../model/words/describe/plantedBugs";
  import type { Bug } from "../../../pb/sessionpb/v1/fault_pb";
  import ShowWhatBreaks from "../find/ShowWhatBreaks.svelte";

  interface Props {
    bugs: readonly Bug[];
  }

  let { bugs = $bindable() }: Props = $props();
  const id = $props.id();

  function toggle(bug: Bug, on: boolean): void {
    bugs = on ? [...bugs, bug] : bugs.filter((b) => b !== bug);
  }
</script>

<details>
  <summary>{bugs.length > 0 ? tn(bugs.length, "Broken Raft: {count} bug", "Broken Raft: {count} bugs") : t("Broken Raft")}</summary>
  <p class="muted">{t("Run the cluster with some of these mistakes, and see what the checks find. Those that change a rule of the paper are also in the tab Rules.")}</p>
  {#each bugGroups as group (group.title)}
    <fieldset>
      <legend>{group.title}</legend>
      {#each group.bugs as bug (bug)}
        <div class="bug">
        <label>
          <input
            type="checkbox"
            checked={bugs.includes(bug)}
            aria-describedby="{id}-{bug}"
            onchange={(e) => toggle(bug, e.currentTarget.checked)}
          />
          <span>{bugDescriptions[bug].name}</span>
        </label>
        <p><span id="{id}-{bug}" class="muted">{bugDescriptions[bug].effect}</span> <ShowWhatBreaks {bug} /></p>
        </div>
      {/each}
    </fieldset>
  {/each}
  {#if bugs.length > 0}<button class="btn" type="button" onclick={() => (bugs = [])}>{t("Remove all")}</button>{/if}
</details>

<style>
  p {
    margin: 0.6rem 0 0;
  }

  fieldset {
    margin: 0.7rem 0;
  }

  legend {
    padding: 0;
    color: var(--muted);
    font-weight: 600;
  }

  label {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    align-items: baseline;
    column-gap: 0.55rem;
  }

  .bug {
    padding: 0.2rem 0;
  }

  .bug p {
    margin: 0 0 0 1.9rem;
  }

  input {
    accent-color: var(--bad);
  }
</style>
