<!-- The answer to "Why?" about something: the events that led to it. A click on one of them goes to that moment. -->
<script lang="ts">
  import { tick, untrack } from "svelte";
  import { catalog, t } from "../../../i18n";
  import { formatDuration, formatSeconds } from "../../../model/words/format";
  import type { Selection } from "../../../model/navigation/selection";
  import type { Answer, Question } from "../../../model/words/why/answer";
  import { eventsOf, Past } from "../../../model/words/why/past";
  import { questionsAbout } from "../../../model/words/why/questions";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import CodeLink from "./CodeLink.svelte";

  interface Props {
    about: Selection;
    /** The answer is a part of the details, and shows how long each step took. It takes the events up to this one into account. */
    until?: number;
  }

  const { about, until }: Props = $props();

  let ask = $state.raw((): readonly Question[] => []);
  let chosen = $state(0);
  // The same past is asked again in another language.
  const questions = $derived.by(() => {
    catalog();
    return untrack(ask);
  });
  const answer = $derived.by(() => {
    const question = questions.at(chosen);
    return untrack(() => question?.answer() ?? null);
  });
  const Earlier = $derived(contributions.activity.history?.why);
  const isToldEarlier = $derived(Earlier !== undefined && about.kind === "store");
  let heading = $state<HTMLElement>();
  const canGo = $derived(onScreen.can(Capability.GO_BACK));

  // The answer stays the same while the user goes back to what it names.
  $effect.pre(() => {
    const seq = until ?? untrack(() => onScreen.seq);
    const [past, subject, regionId] = untrack(() => [new Past(eventsOf(onScreen.eventLog), seq), about, onScreen.regionId] as const);
    ask = () => questionsAbout(past, subject, regionId);
    chosen = 0;
    if (until === undefined) focusHeading();
  });

  function show(question: Question): void {
    chosen = questions.indexOf(question);
    focusHeading();
  }

  function focusHeading(): void {
    void tick().then(() => heading?.focus({ preventScroll: true }));
  }

  // At one of the steps, the stage shows what that step is about; otherwise, and for a command, what any of them is about.
  $effect(() => {
    if (!answer) return;
    const { steps } = answer;
    const shown = steps.find((s) => s.seq === onScreen.seq && !onScreen.playing && until === undefined);
    sharedSelection.trace = {
      seqs: steps.map((s) => s.seq),
      storeIds: new Set((shown ? [shown] : steps).flatMap((s) => s.storeIds)),
      messageIds: new Set(steps.flatMap((s) => s.messageIds)),
    };
    return () => (sharedSelection.trace = null);
  });

  /** "12.345", or how long after the step before. */
  function timeAt({ steps }: Answer, at: number): string {
    const { timeMicros } = steps[at];
    return until === undefined || at === 0 ? formatSeconds(timeMicros).replace(" s", "") : timeMicros > steps[at - 1].timeMicros ? `+${formatDuration(timeMicros - steps[at - 1].timeMicros)}` : "";
  }
</script>

<section aria-labelledby="why-title">
  <h2 id="why-title" tabindex="-1" bind:this={heading}>{answer?.question ?? t("Why?")}</h2>
  {#if Earlier && about.kind === "store"}<Earlier storeId={about.id} />{/if}
  {#if answer?.isCut}
    <p class="muted">{contributions.activity.history?.isReplay ? t("The journals do not say what has led to the first of these steps.") : t("It began before the events that this page remembers.")}</p>
  {/if}
  {#if !isToldEarlier && (!answer || (answer.steps.length === 1 && !answer.isCut))}<p class="muted">{t("Nothing that this page shows has led to it.")}</p>{/if}
  {#if answer}
    <ol class="choice-list" aria-label={t("What led to it")}>
      {#each answer.steps as { seq, sentence }, at (seq)}
        <li>
          <button
            type="button"
            disabled={!canGo}
            aria-current={onScreen.seq === seq ? "step" : undefined}
            title={canGo ? t("Go to event {number}", { number: seq }) : t("Going back is not possible here")}
            onclick={() => void playback.seek(seq)}
            onpointerenter={() => sharedSelection.hover({ kind: "event", seq })}
            onpointerleave={() => sharedSelection.hover({ kind: "none" })}
          >
            <span class="mono muted nowrap">{timeAt(answer, at)}</span>
            <span>{sentence}</span>
          </button>
          <CodeLink {seq} />
        </li>
      {/each}
    </ol>
  {/if}
  {#each questions as question (question)}
    {#if question.text !== answer?.question}
      <p><button class="as-link" type="button" onclick={() => show(question)}>{question.text}</button></p>
    {/if}
  {/each}
  {#if until === undefined}
    <p><button class="as-link" type="button" onclick={() => (sharedSelection.details = "properties")}>{t("Back to the details")}</button></p>
  {/if}
</section>

<style>
  h2 {
    outline: none;
  }

  p {
    margin: 0.5rem 0 0;
  }

  ol {
    margin-top: 0.4rem;
  }

  li {
    display: flex;
    align-items: start;
  }

  li button {
    display: grid;
    grid-template-columns: minmax(4.1rem, max-content) minmax(0, 1fr);
    gap: 0.5rem;
    padding: 0.3rem 0.45rem;
  }

  li button:disabled {
    color: inherit;
  }

  li button[aria-current]:not(:enabled:hover) {
    background: var(--raised);
  }
</style>
