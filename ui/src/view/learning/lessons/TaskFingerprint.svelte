<!-- The fingerprint of the open task, which a solution that is handed in shows too. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { taskFingerprint } from "../../../lesson/handIn/taskFingerprint";
  import { latestRevision } from "../../../model/runs/revision";
  import { onScreen } from "../../session/onScreen.svelte";
  import { learn } from "./learn.svelte";

  const fingerprint = $derived.by(() => {
    const { player } = learn;
    return player?.taskAttempt ? taskFingerprint(player.lesson, player.stepIndex, latestRevision(onScreen.hello)) : "";
  });
</script>

{#if fingerprint}
  <p class="muted" title={t("A solution that is handed in for this task shows the same fingerprint.")}>
    {t("Fingerprint of the task:")} <span class="mono nowrap" translate="no">{fingerprint}</span>
  </p>
{/if}

<style>
  p {
    font-size: 0.925rem;
  }
</style>
