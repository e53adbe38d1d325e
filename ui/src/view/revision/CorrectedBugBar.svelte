<!-- Watches one run of an older revision, and says so if it meets a bug that has been corrected since. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { untrack } from "svelte";
  import { fromCore, t } from "../../i18n";
  import { CorrectedBugOccasions } from "../../model/history/correctedBugOccasions";
  import { commands } from "../session/commands";
  import { onScreen } from "../session/onScreen.svelte";
  import { repeatWithLatest } from "./repeatWithLatest";

  interface Finding {
    /** What stays broken, as a clause; "" for a violation, which has a banner of its own. */
    readonly harm: string;
  }

  /** Both by branch. A finding stays when the user goes back in time. */
  const findings = $state<Record<number, Finding | undefined>>({});
  const occasions: Record<number, CorrectedBugOccasions> = {};
  const finding = $derived(findings[onScreen.status?.branchId ?? 0]);
  let isAsking = $state(false);
  let isDismissed = $state(false);

  $effect(() => {
    const { status, cluster } = onScreen;
    if (!status || finding || isAsking || isDismissed) return;
    const { branchId } = status;
    occasions[branchId] ??= new CorrectedBugOccasions();
    if (status.correctedBug) findings[branchId] = { harm: "" };
    else if (occasions[branchId].take(status, cluster.operations)) untrack(() => void ask());
  });

  async function ask(): Promise<void> {
    isAsking = true;
    const reply = await commands.request({ case: "findCorrectedBug", value: {} });
    isAsking = false;
    const { status } = onScreen;
    if (reply?.result.case !== "correctedBug" || !reply.result.value || !status || status.correctedBug) return;
    findings[status.branchId] = { harm: reply.result.value };
  }
</script>

{#if finding && !isDismissed}
  <section class="notice" aria-label={t("Corrected bug")}>
    <span role="alert">
      <b>{t("This run meets a bug of an earlier raftplay, which has been corrected.")}</b>
      {#if finding.harm}{t("Even after all faults are repaired, {harm}.", { harm: fromCore(finding.harm) })}{/if}
    </span>
    <button class="btn primary" type="button" onclick={() => void repeatWithLatest()}>{t("Repeat with today’s store")}</button>
    <button class="btn icon compact" type="button" aria-label={t("Dismiss")} onclick={() => (isDismissed = true)}>
      <X aria-hidden="true" />
    </button>
  </section>
{/if}

<style>
  span {
    flex: 1 1 16rem;
    min-width: 0;
  }

  b {
    font-weight: 600;
  }
</style>
