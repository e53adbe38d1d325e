<!-- One student's attempts at one task, beside the stage. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { exerciseName } from "../../../lesson/homework/exercises";
  import { formatRoute } from "../../../model/navigation/route";
  import { printable } from "../../../source/files/walkFiles";
  import HandInCard from "./HandInCard.svelte";
  import { shownHandIn } from "./shownHandIn.svelte";
  import { gradingRoute } from "./addHandIns";
  import { shownGrading } from "./grading.svelte";
  import PointsField from "./PointsField.svelte";

  const grading = $derived(shownGrading.grading!);
  const { exercises } = $derived(grading.key);
  const row = $derived(grading.rows[Math.floor((shownGrading.cell - 1) / exercises.length)]);
  const column = $derived((shownGrading.cell - 1) % exercises.length);
  const cell = $derived(row.cells[column]);
  const name = $derived(printable(row.name) || t("No name"));

  let attempt = $derived(cell && untrack(() => grading.gradesOf(row)[column].attempt));
  $effect(() => {
    const [shown, changed] = [attempt, new AbortController()];
    const task = shown ? { ...shown, origin: () => exerciseName(exercises[column]) } : null;
    untrack(() => void shownHandIn.open(task, changed.signal));
    return () => changed.abort();
  });
</script>

<HandInCard>
  <a class="as-link" href={formatRoute(gradingRoute(grading))}>{t("Back to the table")}</a>
  <h2><bdi>{name}</bdi></h2>
  <div class="button-row">
    {#if cell.attempts.length > 1}
      <select class="field" aria-label={t("Attempt")} bind:value={attempt}>
        {#each cell.attempts as each, at (each)}
          <option value={each}>{t("Attempt {number} of {count}", { number: at + 1, count: cell.attempts.length })}</option>
        {/each}
      </select>
    {/if}
    {#if attempt}{#key cell}<PointsField {grading} exercise={exercises[column]} {cell} {name} />{/key}{/if}
  </div>
</HandInCard>

<style>
  select {
    width: auto;
  }
</style>
