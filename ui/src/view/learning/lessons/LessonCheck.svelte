<!-- What the check has found in a lesson, for its author. -->
<script lang="ts">
  import { sayError, t, tn } from "../../../i18n";
  import { revisionWarnings, type CheckedLesson } from "../../../lesson/checkLesson";
  import type { Lesson, Mistake } from "../../../lesson/lesson";
  import { logWarnings } from "../../../lesson/sceneLogs";
  import { ruleWarnings } from "../../../lesson/taskRules";

  interface Props {
    check: CheckedLesson | Error | "running" | null;
    /** Only mistakes are worth showing. */
    quiet?: boolean;
    showsRevision?: boolean;
    /** Shows a line of the lesson. */
    online?: (line: number) => void;
  }
  const { check, quiet = false, showsRevision = true, online }: Props = $props();

  const shownMax = 200;
  const result = $derived(check === "running" || check instanceof Error ? null : check);
  const mistakes = $derived(result?.mistakes ?? []);
  const checked = $derived(quiet ? undefined : result?.lesson);
  let ofLogs = $state.raw<{ readonly lesson: Lesson; readonly warnings: readonly Mistake[] } | null>(null);
  $effect(() => {
    const lesson = checked;
    if (lesson) void logWarnings(lesson).then((found) => (ofLogs = { lesson, warnings: found }));
  });
  /** The reader of a lesson gets these in a notice instead. */
  const ofRevision = $derived(result && showsRevision ? revisionWarnings(result) : []);
  const warnings = $derived(
    checked ? [...ofRevision, ...ruleWarnings(checked), ...(ofLogs?.lesson === checked ? ofLogs.warnings : [])] : [],
  );
  const status = $derived.by(() => {
    if (check instanceof Error) return t("Your lesson could not be checked. {reason}", { reason: sayError(check) });
    return result ? t("Checked: your lesson plays to its end without a mistake.") : t("Checking your lesson…");
  });
</script>

<div role="status" class={{ compact: online }}>
  {#if mistakes.length > 0}
    <details open>
      <summary>{tn(mistakes.length, "Your lesson has one mistake", "Your lesson has {count} mistakes")}</summary>
      <ul>
        {#each mistakes.slice(0, shownMax) as mistake (mistake)}<li>
            {#if online}
              <button class="as-link" type="button" onclick={() => online(mistake.line)}>
                {t("Line {line}:", { line: mistake.line })}
              </button>
            {:else}
              <b>{t("Line {line}:", { line: mistake.line })}</b>
            {/if}
            {mistake.sentence}
          </li>{/each}
      </ul>
    </details>
  {:else if !quiet}
    <p>{status}</p>
  {/if}
  {#each warnings.slice(0, shownMax) as { line, sentence }, at (at)}
    <p><b>{t("Warning for line {line}:", { line })}</b> {sentence}</p>
  {/each}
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

  .compact > :first-child {
    margin-top: 0;
    padding-top: 0;
    border-top: 0;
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
