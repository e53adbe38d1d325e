<!-- Asks for the condition of a new task, and lists the conditions that there are. -->
<script lang="ts">
  import { tick } from "svelte";
  import { t } from "../../../i18n";
  import { addTask } from "../../../lesson/editing/lessonEdits";
  import { withStoreNumbers } from "../../../model/command/conditionNames";
  import { conditionGroups } from "../../../model/command/conditions";
  import { onScreen } from "../../session/onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { editor } from "./editor.svelte";

  let { open = $bindable() }: { open: boolean } = $props();

  let typed = $state("");
  let field: HTMLInputElement | undefined = $state();
  /** People who know the command line or the lessons' syntax begin with its word. */
  const condition = $derived(typed.trim().replace(/^(until|check)\s+/i, ""));

  function choose(example: string): void {
    typed = example;
    field?.focus();
  }

  async function add(event: Event): Promise<void> {
    event.preventDefault();
    const chosen = condition;
    open = false;
    typed = "";
    // The text cannot take the focus while the dialog is open.
    await tick();
    editor.edit((text) => addTask(text, withStoreNumbers(chosen, onScreen.cluster), chosen));
  }
</script>

<Dialog bind:open title={t("Add a task")}>
  <form onsubmit={add}>
    <label for="task-condition">{t("What must the student make true? The task begins where the lesson ends.")}</label>
    <!-- svelte-ignore a11y_autofocus -->
    <input
      id="task-condition"
      class="field mono"
      autofocus
      autocomplete="off"
      autocapitalize="off"
      spellcheck="false"
      bind:this={field}
      bind:value={typed}
    />
    <button class="btn primary" type="submit" disabled={condition === ""}>{t("Add the task")}</button>
  </form>
  <p class="muted">{t("Choose a condition, and change its stores and numbers. You can join several with “and”, “or” and “then”.")}</p>
  <div class="conditions">
    {#each conditionGroups as { title, conditions }, at (at)}
      <details open={at === 0}>
        <summary>{title}</summary>
        <ul class="choice-list">
          {#each conditions as { examples, means } (examples)}
            {#each examples as example (example)}
              <li>
                <button type="button" onclick={() => choose(example)}>
                  <span class="mono" translate="no">{example}</span><span class="muted">{means}</span>
                </button>
              </li>
            {/each}
          {/each}
        </ul>
      </details>
    {/each}
  </div>
</Dialog>

<style>
  form {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 0.4rem 0.6rem;
  }

  label {
    grid-column: 1 / -1;
  }

  .conditions {
    height: min(24rem, 40dvh);
    overflow: hidden auto;
    padding-inline: 0.6rem;
  }

  summary {
    padding-block: 0.3rem;
    font-weight: 600;
    cursor: pointer;
  }
</style>
