<!-- For a link that has no run to show: what a student's hand-in for homework contains, or why the link cannot be read. -->
<script lang="ts">
  import { sayError, t, tn } from "../../../i18n";
  import { listGradings } from "../../../lesson/homework/storedHomework";
  import { shorten } from "../../../model/state/bytes";
  import { printable } from "../../../source/files/walkFiles";
  import { reportMissingPart } from "../../session/shell/controls.svelte";
  import "./grading.css";
  import { shownHandIn } from "./shownHandIn.svelte";

  const titleLengthMax = 100;

  const { link, handIn } = $derived(shownHandIn.other!);

  function grade(source: string): void {
    const files = [new File([link], t("Opened link"))];
    import("../lessons/openGrading").then(({ gradeFiles }) => gradeFiles(files, source), reportMissingPart);
  }
</script>

<div class="grading-page">
  <h2>{t("A student’s hand-in")}</h2>
  {#if handIn instanceof Error}
    <p class="bad" role="alert">{sayError(handIn)}</p>
  {:else}
    {const answered = $derived(handIn.questions.filter(({ texts }) => texts.length > 0).length)}
    {const tried = $derived(handIn.tasks.filter(({ attempts }) => attempts.length > 0).length)}
    <p>
      {t("It is from {name}, for “{title}”.", { name: printable(handIn.name), title: printable(shorten(handIn.title, titleLengthMax)) })}
      {tn(answered, "It answers one question.", "It answers {count} questions.")}
      {tn(tried, "It has attempts at one task.", "It has attempts at {count} tasks.")}
    </p>
    {#await listGradings() then gradings}
      {const own = $derived(gradings.find(({ value }) => value.title === handIn.title))}
      {#if own}
        <button class="btn primary" type="button" onclick={() => grade(own.value.text)}>{t("Add it to your grading")}</button>
      {:else}
        <p class="muted">
          {t("Only the teacher’s lesson can grade it. Open that, choose “Share” and “Grade hand-ins”, and paste this link there.")}
        </p>
      {/if}
    {/await}
  {/if}
</div>
