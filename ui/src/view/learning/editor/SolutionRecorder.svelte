<!-- Lets the author solve the task on the stage. The first solution is written into the text at once. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { msg, t } from "../../../i18n";
  import type { Task } from "../../../lesson/lesson";
  import { learn } from "../lessons/learn.svelte";
  import TaskControls from "../lessons/TaskControls.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import { editor } from "./editor.svelte";

  const { task }: { task: Task } = $props();

  const hasSolution = $derived(task.solution.length > 0);
  const isSolved = $derived(learn.solution !== null && learn.player?.solved === true && learn.player.actions > 0);

  $effect(() => {
    if (isSolved && !hasSolution) untrack(() => void editor.writeSolution());
  });
</script>

{#if editor.isWritingSolution}
  <p role="status">{t("Writing down your solution…")}</p>
{:else if isSolved}
  <p><button class="btn primary" type="button" onclick={() => void editor.writeSolution()}>{t("Make this the solution")}</button></p>
{:else if hasSolution}
  {#if editor.textWithSolution === editor.text && !learn.player?.wandered}
    <p class="good" role="status"><b>{t("Your solution is now in the text, and the task has started again.")}</b></p>
  {:else}
    <p class="muted">{t("The task has a solution. To replace it, solve the task again.")}</p>
  {/if}
  {#if task.offers.length === 0}
    <p class="muted">
      <Rich
        message={msg(
          "Students get the buttons below. To hide your commands among others, add a line such as <code>offer crash S2, heal</code> below <code>check</code>.",
        )}
      />
    </p>
  {/if}
{:else}
  <p>
    <b>{t("Now solve the task yourself. What you do becomes its solution.")}</b>
    {t("Type commands below the cluster, or click a store.")}
  </p>
{/if}
<TaskControls {task} reveal={() => {}} />
