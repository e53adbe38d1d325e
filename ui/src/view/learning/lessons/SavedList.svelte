<!-- Drafts or attempts, in a dialog. Each can be opened or deleted, and a deletion can be undone while the dialog is open. -->
<script lang="ts" generics="Value">
  import { untrack } from "svelte";
  import { SvelteSet } from "svelte/reactivity";
  import { locale, t } from "../../../i18n";
  import { shorten } from "../../../model/state/bytes";
  import type { Entry } from "../../../source/work/database";
  import { Item } from "../../../source/work/work";
  import StorageNote from "../../session/shell/StorageNote.svelte";

  interface Props {
    entries: readonly Entry<Value>[];
    /** The one that is open already. */
    openId?: string;
    nameOf: (value: Value) => string;
    onopen: (id: string) => unknown;
  }
  const { entries, openId, nameOf, onopen }: Props = $props();

  const nameLengthMax = 80;

  const listed = untrack(() => entries);
  const deleted = new SvelteSet<string>();

  const dateOf = (millis: number): string => new Date(millis).toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" });

  /** Each change must read what the one before it has written. */
  let changing: Promise<unknown> = Promise.resolve();

  function toggleDeleted({ kind, id }: Entry): void {
    const isDeleted = !deleted.delete(id);
    if (isDeleted) deleted.add(id);
    changing = changing.then(async () => (await Item.open(kind, id))?.setDeleted(isDeleted));
  }
</script>

<ul>
  {#each listed as entry (entry.id)}
    {const isDeleted = $derived(deleted.has(entry.id))}
    <li>
      <span class="name">
        <bdi>{shorten(nameOf(entry.value), nameLengthMax)}</bdi>
        <span class="muted" aria-live="polite">{isDeleted ? t("Deleted.") : dateOf(entry.changedMillis)}</span>
      </span>
      {#if entry.id === openId}
        <span class="muted">{t("On the stage")}</span>
      {:else}
        <button class="btn" type="button" disabled={isDeleted} onclick={() => changing.then(() => onopen(entry.id))}>{t("Open it")}</button>
        <button class="btn" type="button" onclick={() => toggleDeleted(entry)}>{isDeleted ? t("Restore it") : t("Delete")}</button>
      {/if}
    </li>
  {/each}
</ul>
<StorageNote />

<style>
  li {
    display: flex;
    align-items: center;
    gap: 0.5rem;
    padding-block: 0.3rem;
  }

  .name {
    display: grid;
    flex: 1;
    overflow-wrap: anywhere;
  }
</style>
