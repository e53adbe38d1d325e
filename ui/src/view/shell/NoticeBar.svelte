<!-- Notices about the page itself: a failure, a replay, a broken link, or an action that can be undone. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { t } from "../../i18n";
  import { coreDownload } from "../../source/simulation/coreDownload";
  import { coreStatus } from "../session/coreStatus.svelte";
  import { notices } from "../session/notices.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { runs } from "../session/runs";
  import WholeFlags from "../widgets/WholeFlags.svelte";

  const condition = $derived(onScreen.condition);
  const notice = $derived(notices.current);

  function takeAction(): void {
    const run = notice?.action?.run;
    notices.current = null;
    run?.();
  }
</script>

{#if condition.kind === "failed"}
  <div class="page-bar raised bad" role="alert">
    <span>{condition.sentence}</span>
    {#if condition.canReset}
      <button class="btn" type="button" onclick={() => void runs.restartRun()}>{t("Restart the run")}</button>
    {/if}
  </div>
{:else if coreStatus.problem}
  <div class="page-bar raised bad" role="alert">
    <span>{coreStatus.problem}</span>
    <button class="btn" type="button" onclick={() => coreDownload.retry()}>{t("Try again")}</button>
  </div>
{:else if condition.kind === "replaying"}
  <div class="page-bar raised" role="status"><span>{condition.sentence}</span></div>
{/if}
{#if notice}
  <div class="page-bar raised {notice.tone}" role={notice.tone === "bad" ? "alert" : "status"}>
    <span><WholeFlags text={notice.sentence} /></span>
    {#if notice.action}
      <button class="btn" type="button" onclick={takeAction}>{notice.action.label}</button>
    {/if}
    <button class="btn icon compact" type="button" aria-label={t("Dismiss")} onclick={() => (notices.current = null)}><X aria-hidden="true" /></button>
  </div>
{/if}

<style>
  span {
    flex: 1 1 16rem;
    min-width: 0;
  }
</style>
