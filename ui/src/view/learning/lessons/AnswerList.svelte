<!-- The answers to a question, with a letter each, and how a class has voted. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import Square from "@lucide/svelte/icons/square";
  import SquareCheck from "@lucide/svelte/icons/square-check";
  import X from "@lucide/svelte/icons/x";
  import { t, tc, tn } from "../../../i18n";
  import LessonText from "./LessonText.svelte";

  interface Props {
    answers: readonly { readonly index: number; readonly text: string }[];
    chosen: readonly number[];
    /** The right answers, once they have been revealed. */
    right?: readonly number[];
    /** Several answers can be chosen, so each has a box to tick. */
    several?: boolean;
    disabled: (index: number) => boolean;
    /** The number of votes for each answer, in each round. */
    results: readonly (readonly number[])[];
    /** How many have voted in each round. If each has one vote, that is the sum. */
    voters?: readonly number[];
    onchoose: (index: number) => void;
    /** The answers are names, in small boxes without letters. A name is not Markdown. */
    brief?: boolean;
    /** Votes take no lines of their own: they are numbers beside each answer, and a bar behind it. */
    compact?: boolean;
    linked?: boolean | "neutral";
  }

  const { answers, chosen, right = [], several = false, disabled, results, voters, onchoose, brief = false, compact = false, linked = false }: Props = $props();

  const totals = $derived(results.map((votes, round) => voters?.[round] ?? votes.reduce((total, n) => total + n, 0)));

  function describeVotes(votes: number, total: number, round: number): string {
    if (brief) return tn(votes, "{count} vote", "{count} votes");
    if (results.length === 1) return tc("votes", "{votes} of {total}", { votes, total });
    return round === 0 ? t("{votes} of {total} at first", { votes, total }) : t("{votes} of {total} in the second vote", { votes, total });
  }
</script>

<div role="group" class={{ brief }} aria-label={t("Answers")}>
  {#each answers as { index, text }, at (index)}
    {const isChosen = $derived(chosen.includes(index))}
    {const isRight = $derived(right.includes(index))}
    {const wrong = $derived(right.length > 0 && !isRight && isChosen)}
    {const Box = $derived(isChosen ? SquareCheck : Square)}
    {const latest = $derived(compact ? results.at(-1) : undefined)}
    <button class={["answer", { tallied: latest, right: isRight, wrong }]} style:--share={latest && `${(100 * latest[index]) / Math.max(1, totals.at(-1)!)}%`} type="button" aria-pressed={isChosen} disabled={disabled(index)} onclick={() => onchoose(index)}>
      {#if !brief}<span class="muted" aria-hidden="true">{#if several}<Box class="box" />{/if}{String.fromCharCode(65 + at)}</span>{/if}<span>{#if brief}{#if several}<Box class="box" aria-hidden="true" />{/if}{text}{:else}<LessonText {text} inline onButton {linked} />{/if}</span>
      {#if isRight}<Check class="good" role="img" aria-label={t("Right answer")} />{:else if wrong}<X class="bad" role="img" aria-label={t("Wrong answer")} />{/if}
      {#if latest}<b class="nowrap" title={tn(latest[index], "{count} vote", "{count} votes")}>{results.map((votes) => votes[index]).join(" → ")}</b>{/if}
      {#each compact ? [] : results as votes, round}
        {const total = $derived(totals[round])}
        <span class="votes" style:--share="{(100 * votes[index]) / Math.max(1, total)}%">
          {describeVotes(votes[index], total, round)}
        </span>
      {/each}
    </button>
  {/each}
</div>

<style>
  [role="group"] {
    display: grid;
    gap: 0.5rem;
    margin-bottom: 0.7rem;
  }

  .answer {
    display: grid;
    grid-template-columns: auto 1fr;
    gap: 0.3rem 0.7rem;
    padding: var(--answer-padding, 0.6rem 0.8rem);
    border: 1px solid var(--edge);
    border-radius: 0.6rem;
    background: var(--panel);
    text-align: left;
  }

  .answer:hover:not(:disabled) {
    background: var(--hover);
  }

  .answer[aria-pressed="true"] {
    border-color: var(--focus);
    box-shadow: inset 0 0 0 1px var(--focus);
  }

  .answer.right,
  .answer.wrong {
    --mark: var(--good);
    grid-template-columns: auto 1fr auto;
    border-color: var(--mark);
    box-shadow: inset 0 0 0 1px var(--mark);
  }

  .answer.wrong {
    --mark: var(--bad);
  }

  .answer.tallied {
    grid-auto-flow: column;
    background: linear-gradient(color-mix(in srgb, var(--focus) 25%, var(--panel)) 0 0) no-repeat 0 0 / var(--share) 100% var(--panel);
  }

  .answer > :global(svg) {
    width: 1.3em;
    height: 1.3em;
    stroke-width: 3;
  }

  .answer :global(.box) {
    display: inline;
    width: 1em;
    height: 1em;
    margin-right: 0.35em;
    vertical-align: -0.15em;
  }

  .answer.right,
  .answer:has(.votes) {
    color: var(--text);
  }

  .brief {
    grid-template-columns: repeat(auto-fill, minmax(4.8rem, 1fr));
    max-width: 44rem;
  }

  .brief .answer {
    display: block;
    padding-inline: 0.2rem;
    text-align: center;
  }

  .brief :is(.votes, b) {
    display: block;
    padding-inline: 0;
  }

  .votes {
    grid-column: 2 / -1;
    padding: 0.1rem 0.4rem;
    border-radius: 0.3rem;
    background: linear-gradient(var(--line-strong) 0 0) no-repeat 0 0 / var(--share) 100%;
    color: var(--text);
    font-size: 1rem;
  }

  @media (max-width: 860px), (max-height: 520px) {
    [role="group"] {
      gap: 0.3rem;
      margin-bottom: 0.4rem;
    }

    .answer {
      align-items: center;
      padding: 0.25rem 0.6rem;
    }
  }
</style>
