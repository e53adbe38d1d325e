<!-- The homework that the user has opened as a student, and their gradings as a teacher. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { listAnswers, listGradings, type Answers, type StoredGrading } from "../../../lesson/homework/storedHomework";
  import { shorten } from "../../../model/state/bytes";
  import type { Entry } from "../../../source/work/database";
  import { openFiles } from "../../session/navigation/openFiles";
  import { router } from "../../session/navigation/router.svelte";
  import { followWork } from "../../session/workState";
  import Dialog from "../../widgets/Dialog.svelte";
  import SavedList from "./SavedList.svelte";

  const titleLengthMax = 60;

  let entries = $state.raw<readonly Entry<Answers | StoredGrading>[]>([]);
  let isOpen = $state(false);
  $effect(() => {
    followWork();
    void Promise.all([listAnswers(), listGradings()]).then(([answers, gradings]) => {
      entries = [...answers.filter(({ value }) => value.text), ...gradings].sort((a, b) => b.changedMillis - a.changedMillis);
    });
  });

  function nameOf(value: Answers | StoredGrading): string {
    const title = shorten(value.title, titleLengthMax);
    return "marks" in value ? t("Grading: {title}", { title }) : t("Homework: {title}", { title });
  }

  async function open(id: string): Promise<void> {
    const { kind, value } = entries.find((entry) => entry.id === id)!;
    isOpen = false;
    if (kind === "grading") await router.navigate({ kind: "learn", name: id, step: 0, tool: "grade" });
    else await openFiles([new File([value.text], "homework.md")]);
  }
</script>

{#if entries.length > 0}
  <p class="button-row">
    <button class="btn" type="button" onclick={() => void open(entries[0].id)}><bdi>{nameOf(entries[0].value)}</bdi></button>
    <button class="as-link" type="button" aria-haspopup="dialog" onclick={() => (isOpen = true)}>{t("All your homework")}</button>
  </p>
{/if}

<Dialog bind:open={isOpen} title={t("All your homework")}>
  <SavedList {entries} {nameOf} onopen={open} />
</Dialog>

<style>
  p {
    align-items: center;
    margin-top: 1rem;
  }

  .btn {
    white-space: normal;
  }
</style>
