<!-- Starts real stores with the logs of the editor. -->
<script lang="ts">
  import Play from "@lucide/svelte/icons/play";
  import { t } from "../../../i18n";
  import { refuseStart } from "../../../model/givenLogs/analysis";
  import type { Config } from "../../../pb/sessionpb/v1/run_pb";
  import { dialogs } from "../../session/dialogs.svelte";
  import { draft } from "./draft.svelte";
  import { describeStage, startRun } from "./startRun";

  const { settings }: { settings: Config | null } = $props();
  /** The name of the server that times out first; "": none. */
  let chosen = $state("");
  const running = $derived(draft.servers.filter(({ down }) => !down).map(({ name }) => name));
  const first = $derived(running.includes(chosen) ? chosen : "");
  const isRefused = $derived(draft.text.trim() === "" || draft.problem !== null || (draft.analysis && refuseStart(draft.analysis) !== ""));
  const note = $derived.by(() => {
    const { analysis } = draft;
    if (!analysis) return "";
    if (analysis.possible === false) return t("No run starts with these logs.");
    return refuseStart(analysis) || describeStage(analysis);
  });

  async function start(play: boolean): Promise<void> {
    await draft.answer();
    const { analysis } = draft;
    if (!analysis || refuseStart(analysis) || !dialogs.givenLogs) return;
    const named = analysis.renamed ? analysis.servers : analysis.stores;
    const options = { settings: $state.snapshot(settings), firstStoreId: named.findIndex(({ name }) => name === first) + 1, play };
    dialogs.givenLogs = null;
    await startRun(analysis, options);
  }
</script>

<div class="button-row end sticky">
  {#if note}<p class="muted" role="status">{note}</p>{/if}
  <label>
    {t("Times out first")}
    <select class="field" bind:value={() => first, (name) => (chosen = name)}>
      <option value="">{t("Any server")}</option>
      {#each running as name (name)}<option value={name} translate="no">{name}</option>{/each}
    </select>
  </label>
  <button class="btn" type="button" disabled={isRefused} onclick={() => void start(false)}>{t("Start paused")}</button>
  <button class="btn primary" type="button" disabled={isRefused} onclick={() => void start(true)}>
    <Play aria-hidden="true" />{t("Play")}
  </button>
</div>

<style>
  .button-row {
    z-index: 2;
    align-items: center;
  }

  /* A long note wraps beside the buttons, instead of pushing them onto another row. */
  p {
    flex: 1 1 18rem;
  }

  label {
    display: flex;
    align-items: center;
    gap: 0.5rem;
    white-space: nowrap;
  }

  select {
    width: 9rem;
  }
</style>
