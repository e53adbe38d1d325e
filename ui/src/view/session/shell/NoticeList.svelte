<!-- Notices about the page itself: a failure, a broken link, or an action that can be undone. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { t, tn } from "../../../i18n";
  import { coreDownload } from "../../../source/simulation/coreDownload";
  import { coreStatus } from "../coreStatus.svelte";
  import { notices, type Notice } from "../notices.svelte";
  import { onScreen } from "../onScreen.svelte";
  import { runs } from "../runs";
  import WholeFlags from "../../widgets/WholeFlags.svelte";

  const { tone }: Pick<Notice, "tone"> = $props();

  const unfoldedDetailsMax = 3;
  const condition = $derived(onScreen.condition);

  function takeAction(notice: Notice): void {
    notices.dismiss(notice);
    notice.action?.run();
  }
</script>

{#if tone === "info"}
  {#if condition.kind === "replaying"}<p class="notice" role="status">{condition.sentence}</p>{/if}
{:else if condition.kind === "failed"}
  <div class="notice bad" role="alert">
    <span>{condition.sentence}</span>
    {#if condition.canReset}
      <button class="btn" type="button" onclick={() => void runs.restartRun()}>
        {t("Restart the run")}
      </button>
    {/if}
  </div>
{:else if coreStatus.problem}
  <div class="notice bad" role="alert">
    <span>{coreStatus.problem}</span>
    <button class="btn" type="button" onclick={() => coreDownload.retry()}>{t("Try again")}</button>
  </div>
{/if}
{#each notices.all.filter((notice) => notice.tone === tone) as notice (notice)}
  <div class="notice {tone}" role={tone === "bad" ? "alert" : "status"}>
    <div class="words">
      <p>
        <span><WholeFlags text={notice.sentence} /></span>
        {#if notice.action}
          <button class="as-link" type="button" onclick={() => takeAction(notice)}>
            {notice.action.label}
          </button>
        {/if}
      </p>
      {#if notice.details.length > 0}
        <details open={notice.details.length <= unfoldedDetailsMax}>
          <summary>{tn(notice.details.length, "{count} command is affected", "{count} commands are affected")}</summary>
          <ul>
            {#each notice.details as detail, at (at)}<li>{detail}</li>{/each}
          </ul>
        </details>
      {/if}
    </div>
    <button class="quiet" type="button" aria-label={t("Dismiss")} onclick={() => notices.dismiss(notice)}><X aria-hidden="true" /></button>
  </div>
{/each}

<style>
  .words {
    flex: 1;
    min-width: 0;
  }

  summary {
    width: fit-content;
    margin-top: 0.3rem;
    cursor: pointer;
  }

  li {
    margin-top: 0.3rem;
    overflow-wrap: anywhere;
  }

  .quiet {
    align-self: start;
    margin-left: -0.6rem;
  }

  /* The text needs the room, and the sheet of notices has this button, too. */
  @container notices (max-width: 16rem) {
    .quiet {
      display: none;
    }
  }
</style>
