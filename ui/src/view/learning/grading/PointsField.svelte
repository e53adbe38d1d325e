<!-- The teacher's own points for a cell. They replace those that the lesson gives. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import type { Exercise } from "../../../lesson/homework/exercises";
  import type { Cell } from "../../../lesson/homework/gradebook";
  import { gradeOf, isUnconfirmed } from "../../../lesson/homework/grades";
  import type { Grading } from "./grading.svelte";

  interface Props {
    grading: Grading;
    exercise: Exercise;
    cell: Cell;
    name: string;
  }
  const { grading, exercise, cell, name }: Props = $props();

  /** What the cell is worth without the teacher's points. */
  const usual = $derived(
    gradeOf(grading.key, exercise, cell, { verdicts: grading.verdicts, confirmed: grading.confirmed, marks: new Map() }).points,
  );
  const mark = $derived(isUnconfirmed(cell, grading) ? undefined : grading.marks.get(cell.id));
  // The exercise may be worth less than it was.
  let isWrong = $state(untrack(() => (mark ?? 0) > exercise.points));

  function change({ currentTarget: { value } }: { currentTarget: HTMLInputElement }): void {
    const text = value.normalize("NFKC").trim().replace(",", ".");
    isWrong = text !== "" && !(/^(\d+\.?\d{0,2}|\.\d{1,2})$/.test(text) && Number(text) <= exercise.points);
    // The first digit of a wrong number must not stay.
    grading.mark(cell, text === "" || isWrong ? null : Number(text));
  }
</script>

<div>
  <input
    class="field"
    inputmode="decimal"
    aria-label={t("Points for {name}", { name })}
    aria-invalid={isWrong}
    placeholder={String(usual ?? "")}
    {@attach (input) => void (input.value ||= document.activeElement === input ? "" : String(mark ?? ""))}
    oninput={change}
  />
  <span class="muted nowrap">/ {exercise.points}</span>
  {#if isWrong}<p class="bad" role="alert">
      {t("This does not count. Type a number from 0 to {points}, with at most two decimals.", { points: exercise.points })}
    </p>{/if}
</div>

<style>
  input {
    width: 4.5rem;
    text-align: right;
  }

  p {
    max-width: 10rem;
    font-size: 1rem;
  }
</style>
