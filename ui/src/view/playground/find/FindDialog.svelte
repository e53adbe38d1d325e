<!-- Asks what to search for: a condition of the user's own, or one of the questions. -->
<script lang="ts">
  import { say, t } from "../../../i18n";
  import { completeCommand, nearestCommand, parseCommand } from "../../../model/command/commandLine";
  import { limitsOf } from "../../../model/command/limitsOf";
  import { questions } from "../../../model/find/questions";
  import { dialogs } from "../../session/dialogs.svelte";
  import { notices } from "../../session/notices.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { finder } from "./finder.svelte";
  import { whyNoSearch } from "./shownFind";

  const command = "find ";
  const candidatesMax = 8;

  /** There, a keyboard would cover the questions. */
  const isTouchScreen = matchMedia("(pointer: coarse)").matches;

  let text = $state("");
  let error = $state("");
  /** The condition that a refused one probably means. */
  let offer = $state("");
  let input = $state<HTMLInputElement>();

  const limits = $derived(limitsOf(onScreen.cluster, onScreen.hello));
  /** People also type the command's name, which they know from the command line. */
  const line = $derived(command + text.replace(/^\s*find\s+/i, ""));
  const candidates = $derived(text === "" || error ? [] : completeCommand(line, limits).slice(0, candidatesMax));
  const refusal = $derived(whyNoSearch());

  function edit(typed: string): void {
    text = typed;
    error = offer = "";
  }

  function complete(word: string): void {
    edit(`${text.replace(/\S*$/, word)} `);
    input?.focus();
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== "ArrowRight" || candidates.length === 0 || input?.selectionStart !== text.length) return;
    event.preventDefault();
    complete(candidates[0]);
  }

  async function submit(event: Event): Promise<void> {
    event.preventDefault();
    if (offer) edit(offer);
    const parsed = parseCommand(line, limits);
    if (parsed.kind === "invalid") error = parsed.sentence;
    if (parsed.kind !== "find" || (await finder.findCondition(parsed.text, parsed.condition)) !== null) return;
    const refused = notices.takeRefusal();
    error = refused?.sentence ?? "";
    offer = nearestCommand(line, limits, refused?.failure ?? "", "").slice(command.length);
  }

  function showConditions(): void {
    dialogs.find = false;
    panels.showReference("commands");
  }
</script>

{#snippet listLink()}
  <button class="as-link" type="button" onclick={showConditions}>{t("List all commands and conditions")}</button>
{/snippet}

<Dialog bind:open={dialogs.find} title={t("Can this happen?")}>
  <p class="muted">{t("raftplay tries random runs, with faults that Raft tolerates, and shows you a short one in which it happens.")}</p>
  {#if refusal}<p class="bad" role="alert">{refusal}</p>{/if}
  <form onsubmit={submit}>
    <label for="find-condition">{t("Search from the instant on the stage, with this run’s settings:")}</label>
    <div class="row">
      <!-- svelte-ignore a11y_autofocus -->
      <input
        id="find-condition"
        bind:this={input}
        bind:value={() => text, edit}
        class="field mono"
        type="text"
        placeholder="S2 leads and S1 is down"
        aria-invalid={error !== ""}
        aria-describedby="find-hint"
        autocomplete="off"
        autocapitalize="off"
        autocorrect="off"
        spellcheck="false"
        autofocus={!isTouchScreen}
        {onkeydown}
      />
      <button class="btn primary" type="submit" disabled={refusal !== ""}>{t("Find")}</button>
    </div>
    <p id="find-hint" class="hint">
      {#if error}
        <span class="bad" role="alert">{error}</span>
        {#if offer}
          <span class="muted">{t("Press Enter to search for that.")}</span>
        {:else}
          <span class="muted">{t("raftplay understands only its conditions, and the questions below.")}</span>
          {@render listLink()}
        {/if}
      {:else if candidates.length > 0}
        {#each candidates as word, at (word)}
          <button class="as-link mono" type="button" tabindex="-1" translate="no" onclick={() => complete(word)}>
            {word}{at === 0 ? " →" : ""}
          </button>
        {/each}
      {:else}
        {@render listLink()}
      {/if}
    </p>
  </form>
  <div>
    <p id="find-questions">{t("Or ask about a new run that follows the paper:")}</p>
    <ul class="choice-list" role="list" aria-labelledby="find-questions">
      {#each questions as question (question)}
        <li><button type="button" disabled={refusal !== ""} onclick={() => finder.answer(question)}>{say(question.title)}</button></li>
      {/each}
    </ul>
  </div>
</Dialog>

<style>
  form {
    gap: 0.3rem;
  }

  .row {
    display: flex;
    gap: 0.4rem;
  }

  input {
    flex: 1;
    min-width: 0;
  }

  /* The questions stay where they are while the user types. */
  .hint {
    display: flex;
    flex-wrap: wrap;
    gap: 0 0.7rem;
    min-height: 1.5em;
    overflow-wrap: anywhere;
  }

  li button {
    align-content: center;
    padding-block: 0.15rem;
    color: var(--link);
  }
</style>
