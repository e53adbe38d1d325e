<!-- What the reader can do with the line that the caret is in. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { Line, Reference, Sources } from "../../../model/code/sources";
  import { formatRoute } from "../../../model/navigation/route";
  import { address } from "../../session/navigation/address";
  import CopyField from "../../widgets/CopyField.svelte";
  import Dialog from "../../widgets/Dialog.svelte";

  interface Props {
    sources: Sources;
    line: Line;
    /** The name at the caret. */
    reference: Reference | undefined;
    /** Whether the run can go on until the line; undefined if that is not offered here. */
    canRun: boolean | undefined;
    isRunning: boolean;
    ondefinition: () => void;
    onrun: () => void;
  }

  const { sources, line, reference, canRun, isRunning, ondefinition, onrun }: Props = $props();

  const own = $derived(sources.addressOf(line));
  let showsLink = $state(false);
  let showsLicense = $state(false);
</script>

<div class="bar">
  <button class="quiet" type="button" translate="no" title={t("Get a link to this line")} onclick={() => (showsLink = true)}>{own}</button>
  {#if sources.isRafts(line.file)}
    <button class="quiet" type="button" onclick={() => (showsLicense = true)}>{t("Licence")}</button>
  {/if}
  <span class="actions">
    <button
      class="quiet"
      type="button"
      title={t("Click a name first. Enter, or a click with Ctrl, does the same.")}
      aria-disabled={!reference}
      onclick={ondefinition}
    >
      {t("Go to definition")}
    </button>
    {#if canRun !== undefined}
      <button class="quiet" type="button" aria-disabled={!canRun && !isRunning} onclick={onrun}>
        {isRunning ? t("Stop searching") : t("Run until this line")}
      </button>
    {/if}
  </span>
</div>
<Dialog bind:open={showsLink} title={t("Link to this line")}>
  <CopyField label={own} text={address.with(formatRoute({ kind: "code", address: own }))} action={t("Copy link")} isPrimary />
</Dialog>
<Dialog bind:open={showsLicense} title="go.etcd.io/raft {sources.index.raftVersion}" isWide>
  <p>{t("The files under raft/ are etcd's, and are shown unchanged. This is their licence.")}</p>
  <pre lang="en">{sources.index.raftLicense}</pre>
</Dialog>

<style>
  .bar {
    display: flex;
    flex-wrap: wrap;
    margin-inline: -0.4rem;
  }

  .actions {
    margin-left: auto;
  }

  pre {
    font: 0.85rem/1.4 var(--mono);
    white-space: pre-wrap;
  }
</style>
