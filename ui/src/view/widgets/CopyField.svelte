<!-- A line to pass on, such as a link, with a button that copies it. -->
<script lang="ts">
  import { t } from "../../i18n";

  interface Props {
    label: string;
    /** "" while it is being made. */
    text: string;
    /** The words on the button. */
    action: string;
    isPrimary?: boolean;
  }
  const { label, text, action, isPrimary = false }: Props = $props();

  const id = $props.id();
  let field: HTMLInputElement;
  /** What came of copying a text. */
  let copied = $state.raw<{ text: string; isDone: boolean } | null>(null);

  async function copy(): Promise<void> {
    const wanted = text;
    try {
      await navigator.clipboard.writeText(wanted);
      copied = { text: wanted, isDone: true };
    } catch {
      // A page without TLS, such as that of a class, has no navigator.clipboard.
      field.focus();
      copied = { text: wanted, isDone: document.execCommand("copy") };
    }
  }
</script>

<div class="copy">
  <label for={id}>{label}</label>
  <input {id} bind:this={field} class="field mono" translate="no" readonly value={text} onfocus={() => field.select()} />
  <button class={["btn", { primary: isPrimary }]} type="button" disabled={text === ""} onclick={() => void copy()}>{action}</button>
  <p role="status">
    {#if copied?.text === text}
      {copied.isDone ? t("Copied.") : t("The browser did not allow that. The text is selected, so you can copy it yourself.")}
    {/if}
  </p>
</div>

<style>
  .copy {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 0.3rem 0.6rem;
  }

  label,
  p {
    grid-column: 1 / -1;
  }
</style>
