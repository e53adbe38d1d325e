<!-- One key with its value, which an operator can change if it is known whole. -->
<script lang="ts">
  import { onMount, tick } from "svelte";
  import { t } from "../../../i18n";
  import { formatBytes } from "../../../model/state/bytes";
  import { formatSize } from "../../../model/words/format";
  import type { KeyRow } from "../../../pb/sessionpb/v1/session_pb";
  import { isUnchanged, isWhole, type KeyPager } from "./keyPager.svelte";
  import type { KeyChange, KeyWrites } from "./keyWrites.svelte";
  import { draftOf, editedBytesMax, parseDraft, type Draft } from "./typedBytes";

  interface Props {
    /** The row as the table showed it. */
    listed: KeyRow;
    pager: KeyPager;
    writes: KeyWrites;
    canWrite: boolean;
    valueBytesMax: number;
    /** hasWritten: a write was sent. */
    onclose: (hasWritten: boolean) => void;
  }

  const { listed, pager, writes, canWrite, valueBytesMax, onclose }: Props = $props();
  const id = $props.id();
  /** How much of a value is shown that is not known whole. */
  const beginningLength = 2_000;

  let row = $state.raw<KeyRow | null>(null);
  /** What a write expects to find. null: the key has been deleted while it was being edited. */
  let before: Uint8Array | null = null;
  let draft = $state<Draft & { text: string }>({ text: "", isQuoted: false });
  let error = $state("");
  let isSending = false;
  let form: HTMLFormElement | undefined = $state();
  let field: HTMLTextAreaElement | undefined = $state();

  const key = $derived(listed.key);
  const isEditable = $derived(canWrite && row !== null && isWhole(row));

  onMount(() => void load());

  async function load(): Promise<void> {
    form?.focus();
    const read = await pager.readRow(key);
    if (typeof read === "string") {
      error = read;
      return;
    }
    row = read;
    before = read.value;
    draft = isWhole(read) ? draftOf(read.value) : { text: formatBytes(read.value, beginningLength), isQuoted: true };
    await tick();
    field?.focus();
    field?.scrollTo(0, 0);
  }

  function save(event: Event): void {
    event.preventDefault();
    if (!isEditable) return;
    const { bytes, mistake } = parseDraft(draft, valueBytesMax);
    error = mistake ?? "";
    if (bytes) void send({ key, before, after: bytes });
  }

  /** If the write fails at once, what was typed stays. The user has then been told the new value, and may overwrite it. */
  async function send(change: KeyChange): Promise<void> {
    if (isSending) return;
    isSending = true;
    const { state, found } = await writes.send(change);
    isSending = false;
    if (!form) return;
    if (state !== "bad") onclose(true);
    else if (found === null || (found && found.length <= editedBytesMax)) before = found;
  }

  /** The editor shows only the beginning, where a change may not be visible. So the listed value counts. */
  function deletePermanently(): void {
    if (isSending) return;
    isSending = true;
    void writes.send({ key, beforeDigest: listed.valueDigest, after: null });
    onclose(true);
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.isComposing) return;
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) save(event);
    if (event.key !== "Escape") return;
    // Otherwise the whole dialog would close.
    event.preventDefault();
    onclose(false);
  }
</script>

<!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
<form bind:this={form} tabindex="-1" aria-labelledby="{id}-key" onsubmit={save} {onkeydown}>
  <span class="muted">{t("Key")}</span>
  <p id="{id}-key" class="mono key" translate="no">{formatBytes(key, Infinity)}</p>
  {#if row}
    {#if !isUnchanged(listed, row)}
      <p class="wait" role="alert">{t("The value has changed since it was listed. This is the new one.")}</p>
    {/if}
    <label class="muted" for="{id}-value">
      {t("Value ({size}, region {region})", { size: formatSize(row.valueSizeBytes), region: row.regionId })}
    </label>
    <textarea
      bind:this={field}
      id="{id}-value"
      class="field mono"
      translate="no"
      readonly={!isEditable}
      aria-describedby="{id}-hint"
      autocomplete="off"
      autocapitalize="off"
      spellcheck="false"
      {...{ autocorrect: "off" }}
      bind:value={draft.text}></textarea>
    <p id="{id}-hint" class="muted">
      {#if !isWhole(row)}
        {t(
          "This is only the beginning. The table does not load values above {limit}, so it cannot change this one, nor restore it after a delete.",
          { limit: formatSize(editedBytesMax) },
        )}
      {:else if draft.isQuoted}
        {t("The value is not plain text, so it is written as in a command: between $' and ', \\xff is one byte.")}
      {:else if isEditable}
        {t("The value is stored exactly as you type it, without quotes.")}
      {/if}
    </p>
  {:else if !error}
    <p class="muted" role="status">{t("Reading…")}</p>
  {/if}
  {#if error}<p class="bad" role="alert">{error}</p>{/if}
  <div class="button-row end">
    <button class="btn" type="button" onclick={() => onclose(false)}>{isEditable ? t("Cancel") : t("Back to the table")}</button>
    {#if isEditable}
      <button class="btn primary" type="submit">{t("Save")}</button>
    {:else if canWrite && row}
      <button class="btn" type="button" onclick={deletePermanently}>{t("Delete permanently")}</button>
    {/if}
  </div>
</form>

<style>
  form {
    flex: 1;
    gap: 0.4rem;
    min-height: 0;
    margin: -0.3rem;
    padding: 0.3rem;
    overflow-y: auto;
    outline: none;
  }

  .key {
    flex: none;
    max-height: 6rem;
    overflow-y: auto;
    overflow-wrap: anywhere;
    white-space: pre-wrap;
  }

  textarea {
    flex: 0 1 14rem;
    min-height: 5rem;
    resize: none;
  }
</style>
