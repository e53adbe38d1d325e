<!-- Gives a student the link to hand in for a solved task. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { handInCommandsMax, type Attempt } from "../../../lesson/attempt";
  import { encodeHandIn } from "../../../lesson/handIn/handInLink";
  import { lessonLinkLengthMax } from "../../../lesson/lessonLink";
  import { address } from "../../session/navigation/address";
  import CopyField from "../../widgets/CopyField.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { learn } from "./learn.svelte";
  import LocalLinkWarning from "./LocalLinkWarning.svelte";
  import TaskFingerprint from "./TaskFingerprint.svelte";

  const { attempt }: { attempt: Attempt } = $props();

  let open = $state(false);

  async function makeLink(): Promise<string> {
    const { lesson, stepIndex } = learn.player!;
    return address.with(await encodeHandIn({ source: learn.source, lesson, step: stepIndex, attempt }));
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
    <p>{t("Send this link to your teacher. It has the task and your commands, but not your name.")}</p>
    {#await makeLink() then link}
      <CopyField label={t("Link to your solution")} text={link} action={t("Copy link")} isPrimary />
      {#if link.length > lessonLinkLengthMax}
        <p class="wait">{t("This link is very long, and a mail program may cut it. Send it in a text file.")}</p>
      {/if}
    {/await}
    <LocalLinkWarning />
    <TaskFingerprint />
  {/if}
</Dialog>
