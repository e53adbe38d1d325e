<!-- A button for something that cannot be undone. It asks first. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import { t, tc } from "../../i18n";
  import Dialog from "./Dialog.svelte";

  interface Props {
    label: string;
    /** The label of the button that does it. */
    yes: string;
    onconfirm: () => void;
    /** Says what is lost. */
    children: Snippet;
  }

  const { label, yes, onconfirm, children }: Props = $props();
  let open = $state(false);

  function confirm(): void {
    open = false;
    onconfirm();
  }
</script>

<button class="btn" type="button" aria-haspopup="dialog" onclick={() => (open = true)}>{label}</button>
<Dialog bind:open title={tc("confirm what a button says", "{action}?", { action: label })}>
  <div class="consequences">{@render children()}</div>
  <div class="button-row end">
    <button class="btn" type="button" onclick={() => (open = false)}>{t("Cancel")}</button>
    <button class="btn primary" type="button" onclick={confirm}>{yes}</button>
  </div>
</Dialog>

<style>
  .consequences {
    display: grid;
    gap: 0.7rem;
  }
</style>
