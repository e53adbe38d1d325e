<!-- The runs in which the user has acted, newest first. -->
<script lang="ts">
  import Copy from "@lucide/svelte/icons/copy";
  import Download from "@lucide/svelte/icons/download";
  import Pencil from "@lucide/svelte/icons/pencil";
  import Trash from "@lucide/svelte/icons/trash-2";
  import { untrack } from "svelte";
  import { SvelteSet } from "svelte/reactivity";
  import { t } from "../../../i18n";
  import type { Entry } from "../../../source/work/database";
  import type { RunValue } from "../../../source/work/runRecord";
  import { listEntries } from "../../../source/work/work";
  import KeptVotes from "../../learning/classroom/KeptVotes.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { openFiles } from "../../session/navigation/openFiles";
  import { runs } from "../../session/runs";
  import StorageNote from "../../session/shell/StorageNote.svelte";
  import { followWork } from "../../session/workState";
  import Dialog from "../../widgets/Dialog.svelte";
  import RunRow from "./RunRow.svelte";

  /** A long list is filled bit by bit, so that it opens at once and responds meanwhile. So many rows fill a laptop's window. */
  const rowsAtOnce = 10;
  const pauseMillis = 50;

  /** null while they are being read. */
  let entries = $state.raw<readonly Entry<RunValue>[] | null>(null);
  /** Those that were deleted while the dialog has been open stay in the list, so that this can be undone. */
  const deleted = new SvelteSet<string>();
  const listed = $derived(entries?.filter(({ id, isWork }) => isWork || deleted.has(id)));
  let rows = $state(rowsAtOnce);
  let error = $state("");

  $effect(() => {
    if (!dialogs.yourRuns) return;
    return () => {
      [entries, rows, error] = [null, rowsAtOnce, ""];
      deleted.clear();
    };
  });

  $effect(() => {
    if (!dialogs.yourRuns) return;
    followWork();
    let isLatest = true;
    // If another tab has continued the run on the stage, saving gives that a new id. So no row takes it for the stored one.
    void Promise.resolve(untrack(() => runs.kept?.save()))
      .then(() => listEntries<RunValue>("run"))
      .then((read) => isLatest && (entries = read));
    return () => (isLatest = false);
  });

  $effect(() => {
    if (rows >= (listed?.length ?? 0)) return;
    const timer = setTimeout(() => (rows += rowsAtOnce), pauseMillis);
    return () => clearTimeout(timer);
  });

  async function restore(input: HTMLInputElement): Promise<void> {
    const file = input.files?.[0];
    // The same file can be chosen again once it is repaired.
    input.value = error = "";
    if (file) error = await openFiles([file], true);
  }
</script>

<Dialog bind:open={dialogs.yourRuns} title={t("Your runs")}>
  <div class="storage">
    <StorageNote />
    <label class="btn file">
      {t("Add from a file…")}
      <input class="visually-hidden" type="file" onchange={({ currentTarget }) => void restore(currentTarget)} />
    </label>
  </div>
  {#if error}<p class="bad" role="alert">{error}</p>{/if}
  <KeptVotes />
  {#if listed?.length === 0}
    <p>{t("You have no runs yet. As soon as you act in one, it is saved here, with all its branches.")}</p>
  {:else if listed}
    <div hidden>
      <Pencil id="run-icon-pencil" />
      <Copy id="run-icon-copy" />
      <Download id="run-icon-download" />
      <Trash id="run-icon-trash" />
    </div>
    <ul aria-label={t("Your runs")}>
      {#each listed.slice(0, rows) as entry (entry.id)}<RunRow {entry} ondelete={() => deleted.add(entry.id)} />{/each}
    </ul>
  {/if}
</Dialog>

<style>
  :global(dialog):has(> :global(.box) > .storage) {
    width: min(44rem, 100vw - 1rem);
  }

  .storage {
    display: grid;
    justify-items: start;
    gap: 0.5rem;
  }

  .file:has(:focus-visible) {
    outline: 2px solid var(--focus);
    outline-offset: 2px;
  }

  ul {
    margin: 0 -0.35rem;
    padding: 0;
    list-style: none;
  }
</style>
