<!-- The verdict on a student's solution, the task that it is for, and the student's commands. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import X from "@lucide/svelte/icons/x";
  import type { Snippet } from "svelte";
  import { sayError, t, tn } from "../../../i18n";
  import { parseBlocks, plainText } from "../../../lesson/richText";
  import { shorten } from "../../../model/state/bytes";
  import { formatSeconds, formatSeries } from "../../../model/words/format";
  import { shownHandIn } from "./shownHandIn.svelte";

  /** children: a heading of its own. */
  const { children }: { children?: Snippet } = $props();

  /** A student may have written these words, so they get neither much room nor any emphasis. */
  const quotedLengthMax = 300;
  const quote = (text: string): string => shorten(text, quotedLengthMax);

  const { handIn, judgement: outcome } = $derived(shownHandIn);
  const judgement = $derived(outcome instanceof Error ? null : outcome);
  const count = $derived(judgement?.commands.filter(({ isBeforeTask }) => !isBeforeTask).length ?? 0);
</script>

<div class="hand-in">
  {#if children}{@render children()}{:else}<h2>{t("A student’s solution")}</h2>{/if}
  <div class="verdict" role="status">
    {#if handIn && !handIn.origin}
      <p>
        <b class="wait">{t("Not judged.")}</b>
        {t(
          "This task is in none of your lessons, and in no built-in one. If it is yours, open your lesson’s file, or choose “Share” and “Grade hand-ins” in your lesson. Then open this link again.",
        )}
      </p>
    {:else if outcome instanceof Error}
      <p class="bad">{t("The solution could not be judged. {reason}", { reason: sayError(outcome) })}</p>
    {:else if !judgement}
      <p class="muted">{t("Playing it again, to judge it…")}</p>
    {:else if judgement.flaw}
      <p><b class="bad"><X aria-hidden="true" /> {t("Not solved.")}</b> {quote(judgement.flaw())}</p>
    {:else if judgement.hasOwnStart}
      <p>
        <b class="wait">{t("Solved, but not from the lesson’s own start.")}</b>
        {t("The student had given commands or let time pass before the task began, as in an earlier task. Check that this is fair.")}
      </p>
    {:else}
      <p>
        <b class="good">
          <Check aria-hidden="true" />
          {count > 0 ? tn(count, "Solved with {count} command.", "Solved with {count} commands.") : t("Solved.")}
        </b>
      </p>
    {/if}
  </div>
  {#if handIn?.origin}<p><b><bdi>{handIn.origin()}</bdi></b></p>{/if}
  {#if handIn?.isChanged}<p class="wait">{t("It was made with another version of the lesson. Only yours has judged it.")}</p>{/if}

  {#if judgement?.endSeq}
    <h3 id="hand-in-commands">{t("The student’s commands")}</h3>
    <ol aria-labelledby="hand-in-commands">
      {#each judgement.commands as command (command)}
        <li>
          <span class="muted nowrap">{formatSeconds(command.micros)}</span>
          {#if command.text}<span class="mono" translate="no">{quote(command.text)}</span>{:else}{t("an action that has no command")}{/if}
          {#if command.isBeforeTask}<span class="wait">{t("before the task")}</span>{/if}
        </li>
      {/each}
    </ol>
    <button class="btn" type="button" onclick={() => void shownHandIn.play()}>{t("Play it again")}</button>
  {/if}

  {#if handIn}
    {const { steps, references } = $derived(handIn.translated ?? handIn.lesson)}
    {const { check, rules } = $derived(steps[handIn.step].task!)}
    <h3>{handIn.origin ? t("The task") : t("The task, as the link has it")}</h3>
    <blockquote>
      <p><bdi>{quote(plainText(parseBlocks(steps[handIn.step].text, references)))}</bdi></p>
      <ul class="mono" translate="no">
        <li>check {quote(check.text)}</li>
        {#if rules.only.length > 0}<li>only {quote(formatSeries(rules.only))}</li>{/if}
        {#if rules.without.length > 0}<li>without {quote(formatSeries(rules.without))}</li>{/if}
        {#if rules.commandsMax > 0}<li>{`at most ${rules.commandsMax} ${rules.commandsMax === 1 ? "command" : "commands"}`}</li>{/if}
      </ul>
    </blockquote>
  {/if}
  <p class="muted">{t("A solution does not show who has found it.")}</p>
</div>

<style>
  .hand-in {
    display: grid;
    align-content: start;
    justify-items: start;
    gap: 0.6rem;
    height: 100%;
    overflow: auto;
    padding: 1rem 1.2rem;
    overflow-wrap: anywhere;
  }

  .hand-in :global(h2) {
    margin: 0;
    color: var(--text);
    font-size: 1.4rem;
    letter-spacing: 0;
  }

  h3 {
    margin: 0.6rem 0 0;
    font-size: 1rem;
  }

  .verdict {
    font-size: 1.15rem;
  }

  .verdict :global(svg) {
    width: 1.1em;
    height: 1.1em;
    vertical-align: -0.2em;
  }

  ol li {
    display: flex;
    align-items: baseline;
    gap: 0.7rem;
  }

  blockquote {
    display: grid;
    gap: 0.4rem;
    margin: 0;
    padding-left: 0.8rem;
    border-left: 3px solid var(--line-strong);
  }
</style>
