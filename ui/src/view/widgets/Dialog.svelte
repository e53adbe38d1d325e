<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import type { Snippet } from "svelte";
  import { t } from "../../i18n";

  interface Props {
    open: boolean;
    title: string;
    /** It has room for two columns. */
    isWide?: boolean;
    children: Snippet;
  }

  let { open = $bindable(), title, isWide = false, children }: Props = $props();
  const id = $props.id();
  let dialog: HTMLDialogElement;

  $effect(() => {
    if (open && !dialog.open) dialog.showModal();
    if (!open && dialog.open) dialog.close();
  });

  // A modal dialog inside a hidden element cannot be seen, but would still block the whole page.
  $effect(() => {
    if (!open) return;
    const observer = new IntersectionObserver(() => {
      if (dialog?.getClientRects().length === 0) open = false;
    });
    observer.observe(dialog);
    return () => observer.disconnect();
  });

  /**
   * For Escape and for a press outside the dialog. Its close event comes later, when the user may have asked for it again. Its content has
   * events of the same types.
   */
  function close(event: Event): void {
    if (event.target === dialog) open = false;
  }

  /** The event may come after the component has been removed, which unbinds the element. */
  function closed(event: Event): void {
    if (event.target === dialog) open = dialog.open;
  }
</script>

<!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
<dialog bind:this={dialog} class={{ wide: isWide }} aria-labelledby={id} oncancel={close} onclick={close} onclose={closed}>
  {#if open}
    <div class="box">
      <div class="head">
        <h1 {id}>{title}</h1>
        <button class="btn icon" type="button" aria-label={t("Close")} onclick={() => (open = false)}><X aria-hidden="true" /></button>
      </div>
      {@render children()}
    </div>
  {/if}
</dialog>

<style>
  .wide {
    width: min(84rem, 100vw - 1rem);
    /* Its top stays where it is while its content grows. */
    margin-top: max(1rem, 50dvh - 28rem);
    max-height: calc(100dvh - 1rem - max(1rem, 50dvh - 28rem));
  }

  .box {
    display: flex;
    flex-direction: column;
    gap: 1rem;
    padding: 1.1rem 1.25rem 1.35rem;
  }

  .head {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 1rem;
  }

  h1 {
    margin: 0;
    font-size: 1.25rem;
    font-weight: 650;
  }
</style>
