<!-- Checks a lesson that its author has dropped on the page, for as long as it is shown, and lists the mistakes. -->
<script lang="ts">
  import { msg, say, t, tn, type Message } from "../../i18n";
  import { checkLesson, checkMillisMax } from "../../lesson/checkLesson";
  import type { Lesson, Mistake } from "../../lesson/lesson";
  import { withUnseenSimulation } from "../../lesson/unseenSimulation";

  interface Props {
    lesson: Lesson;
    /** Only mistakes are worth showing. */
    quiet: boolean;
  }
  const { lesson, quiet }: Props = $props();

  const shownMax = 200;
  let mistakes = $state.raw<readonly Mistake[]>([]);
  let status = $state.raw<Message | string>("");

  $effect(() => {
    // Reading it here starts a new check for each lesson.
    const checked = lesson;
    const [left, late] = [new AbortController(), new AbortController()];
    // The simulation waits while the tab is hidden.
    let millis = 0;
    const timer = setInterval(() => !document.hidden && (millis += 1000) > checkMillisMax && late.abort(), 1000);
    mistakes = [];
    status = msg("Checking your lesson…");
    void withUnseenSimulation((cluster) => checkLesson(checked, cluster, late.signal), left.signal)
      .then(
        (found) => ([mistakes, status] = [found, msg("Checked: your lesson plays to its end without a mistake.")]),
        (error: Error) => left.signal.aborted || (status = msg("Your lesson could not be checked. {reason}", { reason: error.message })),
      )
      .finally(() => clearInterval(timer));
    return () => {
      left.abort();
      late.abort();
    };
  });
</script>

<div role="status">
  {#if mistakes.length > 0}
    <details open>
      <summary>{tn(mistakes.length, "Your lesson has one mistake", "Your lesson has {count} mistakes")}</summary>
      <ul>
        {#each mistakes.slice(0, shownMax) as mistake (mistake)}<li>
            <b>{t("Line {line}:", { line: mistake.line })}</b>
            {mistake.sentence}
          </li>{/each}
      </ul>
      <p>{t("Correct the file, and drop it on the page again.")}</p>
    </details>
  {:else if !quiet}
    <p>{say(status)}</p>
  {/if}
</div>

<style>
  div {
    color: var(--muted);
    font-size: 1rem;
  }

  details {
    margin-top: 1rem;
    padding-top: 0.6rem;
    border-top: 1px solid var(--line);
  }

  summary,
  b {
    color: var(--text);
    font-weight: 600;
  }

  li,
  p {
    margin: 0.5rem 0 0;
    overflow-wrap: anywhere;
  }
</style>
