<!-- Opens the run that shows what a planted bug breaks, or the lesson of a changed rule. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { formatRoute, lessonRoute } from "../../../model/navigation/route";
  import { bugDescriptions, isExamChange } from "../../../model/words/describe/plantedBugs";
  import { lessonsOfChanges } from "../../../model/words/rules/figure2";
  import type { Bug } from "../../../pb/sessionpb/v1/fault_pb";
  import { contributions } from "../../session/contributions.svelte";
  import { reportMissingPart } from "../../session/shell/controls.svelte";

  const { bug, onchoose }: { bug: Bug; onchoose?: () => void } = $props();
  const lesson = $derived(lessonsOfChanges[bug]);
  /** There are many of these in a list. */
  const title = $derived(bugDescriptions[bug].name);

  function show(): void {
    onchoose?.();
    import("./finder.svelte").then(({ finder }) => finder.showWhatBreaks(bug), reportMissingPart);
  }
</script>

{#if contributions.offersSearch && !isExamChange(bug)}
  <button class="as-link" type="button" {title} onclick={show}>{t("Show what breaks")}</button>
{:else if lesson}
  <a class="as-link" href={formatRoute(lessonRoute(lesson))} {title}>{t("Show what breaks")}</a>
{/if}
