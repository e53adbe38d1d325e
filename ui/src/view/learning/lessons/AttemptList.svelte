<!-- All of the reader's attempts at the open task. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import Dialog from "../../widgets/Dialog.svelte";
  import type { KeptAttempts, SavedAttempt } from "./keptAttempts.svelte";
  import { learn } from "./learn.svelte";
  import SavedList from "./SavedList.svelte";

  const { attempts }: { attempts: KeptAttempts } = $props();

  let open = $state(false);

  function nameOf({ run, start, isSolved }: SavedAttempt): string {
    const count = run.actions.length - start.actionsDone;
    if (!isSolved) return tn(count, "Not solved, after {count} command.", "Not solved, after {count} commands.");
    return count > 0 ? tn(count, "Solved with {count} command.", "Solved with {count} commands.") : t("Solved.");
  }

  function show(id: string): void {
    open = false;
    learn.openAttempt(id);
  }
</script>

{#if attempts.saved.length > 0}
  <button class="as-link" type="button" aria-haspopup="dialog" onclick={() => (open = true)}>{t("Your attempts")}</button>
{/if}

<Dialog bind:open title={t("Your attempts")}>
  <SavedList entries={attempts.saved} openId={attempts.openId} {nameOf} onopen={show} />
</Dialog>
