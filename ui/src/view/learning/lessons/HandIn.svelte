<!-- Gives a student the link to hand in for a solved task. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { handInCommandsMax, type Attempt } from "../../../lesson/attempt";
  import { encodeSolution } from "../../../lesson/handIn/solutionLink";
  import { parseLesson } from "../../../lesson/parseLesson";
  import { withIncluded } from "../../../lesson/writeLesson";
  import { offeredLink } from "../../../source/runs/shareLink";
  import { address } from "../../session/navigation/address";
  import Dialog from "../../widgets/Dialog.svelte";
  import { saveRunFile } from "../../widgets/saveRunFile";
  import { learn } from "./learn.svelte";
  import LinkField from "./LinkField.svelte";

  const { attempt }: { attempt: Attempt } = $props();

  let open = $state(false);

  function makeLink(): Promise<string> {
    const source = withIncluded(learn.source);
    return offeredLink(encodeSolution({ source, lesson: parseLesson(source), step: learn.player!.stepIndex, attempt }), address.with);
  }
</script>

<button
  class={["btn", { primary: learn.origin !== "course" && learn.solution }]}
  type="button"
  aria-haspopup="dialog"
  onclick={() => (open = true)}
>
  {learn.solution ? t("Hand in…") : t("Hand in your earlier solution…")}
</button>

<Dialog bind:open title={t("Hand in your solution")}>
  {#if attempt.run.actionsDone - attempt.start.actionsDone > handInCommandsMax}
    <p role="status">{t("The attempt has more than the limit of {count} commands.", { count: handInCommandsMax })}</p>
  {:else}
    {#await makeLink() then link}
      {#if link}
        <p>{t("Send this link to your teacher. It has the task and your commands, but not your name.")}</p>
        <LinkField label={t("Link to your solution")} {link} />
      {:else}
        <p role="status">{t("This solution is too long for a link. Send its run as a file, which your teacher drops on the page.")}</p>
        <div class="button-row">
          <button class="btn primary" type="button" onclick={() => saveRunFile(attempt.run)}>{t("Save as a file")}</button>
        </div>
      {/if}
    {/await}
  {/if}
</Dialog>
