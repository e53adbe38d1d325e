<!-- The command that adds a store to a cluster which runs elsewhere. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { isOnOneMachine, joinCommand } from "../../../model/actions/joinCommand";
  import type { LiveStore } from "../../../pb/sessionpb/v1/session_pb";
  import Dialog from "../../widgets/Dialog.svelte";
  import WholeFlags from "../../widgets/WholeFlags.svelte";

  interface Props {
    open: boolean;
    stores: readonly LiveStore[];
  }

  let { open = $bindable(), stores }: Props = $props();
</script>

<Dialog bind:open title={t("Add store")}>
  <p>
    {isOnOneMachine(stores)
      ? t("This page cannot start the stores of this cluster. Run this command on the machine that has them:")
      : t("This page cannot start the stores of this cluster. Run this command on the new machine, with its address for HOST:")}
  </p>
  <code class="mono" translate="no"><WholeFlags text={joinCommand(stores)} /></code>
  <p class="muted">
    {t("Add the flags for TLS, tokens and timing that the other stores have. The new store then appears here, without a replica at first.")}
  </p>
  <div class="button-row end"><button class="btn primary" type="button" onclick={() => (open = false)}>{t("Close")}</button></div>
</Dialog>

<style>
  code {
    display: block;
    padding: 0.6rem 0.8rem;
    border: 1px solid var(--line);
    border-radius: 0.4rem;
    overflow-wrap: anywhere;
    user-select: all;
  }
</style>
