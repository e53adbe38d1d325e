<!-- The command that adds a store to a cluster which runs elsewhere. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { isOnOneMachine, joinableStores, joinCommand } from "../../../model/actions/joinCommand";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import WholeFlags from "../../widgets/WholeFlags.svelte";

  const stores = $derived(joinableStores(onScreen.hello, false) ?? []);
</script>

<Dialog bind:open={dialogs.joinStore} title={t("Add store")}>
  <p>
    {isOnOneMachine(stores)
      ? t("This page cannot start the stores of this cluster. Run this command on the machine that has them:")
      : t("This page cannot start the stores of this cluster. Run this command on the new machine, with its address for HOST:")}
  </p>
  <code class="mono" translate="no"><WholeFlags text={joinCommand(stores)} /></code>
  <p class="muted">
    {t("Add the flags for TLS, tokens and timing that the other stores have. The new store then appears here, without a replica at first.")}
  </p>
  <div class="button-row end">
    <button class="btn primary" type="button" onclick={() => (dialogs.joinStore = false)}>{t("Close")}</button>
  </div>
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
