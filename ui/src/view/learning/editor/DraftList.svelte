<!-- The other drafts in this browser, if there are any. -->
<script lang="ts">
  import { locale, t } from "../../../i18n";
  import { editorRoute } from "../../../model/navigation/route";
  import { deleteDraft, listDrafts, type Draft } from "../../../source/storedDrafts";
  import { router } from "../../session/navigation/router.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { drafts } from "./drafts.svelte";

  let open = $state(false);
  /** Those that were deleted while the dialog has been open, and can still be restored. */
  let deleted = $state.raw<readonly Draft[]>([]);
  const openKey = $derived(drafts.open?.key);
  const others = $derived.by(() => {
    void open;
    return listDrafts().filter(({ key }) => key !== openKey);
  });

  const titleOf = ({ text }: Draft): string => /^#\s+(.+)/m.exec(text)?.[1] ?? t("No title");
  const dateOf = ({ savedMillis }: Draft): string =>
    new Date(savedMillis).toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" });

  function show(draft: Draft): void {
    drafts.show(draft);
    open = false;
    void router.navigate(editorRoute(), { led: true });
  }

  function remove(draft: Draft): void {
    deleteDraft(draft);
    deleted = [...deleted, draft];
  }
</script>

{#if others.length > 0}
  <button class="btn" type="button" aria-haspopup="dialog" onclick={() => (open = true)}>{t("Other drafts")}</button>
{/if}

<Dialog bind:open title={t("Other drafts")}>
  <p>{t("Drafts that you have changed stay in this browser until you delete them.")}</p>
  <ul>
    {#each others as draft (draft.key)}
      {const isDeleted = $derived(deleted.includes(draft))}
      <li>
        <span class="name">
          <bdi class="ellipsis">{titleOf(draft)}</bdi><span class="muted">{isDeleted ? t("Deleted.") : dateOf(draft)}</span>
        </span>
        <button class="btn" type="button" onclick={() => show(draft)}>{isDeleted ? t("Restore it") : t("Open it")}</button>
        <button class="btn" type="button" disabled={isDeleted} onclick={() => remove(draft)}>{t("Delete")}</button>
      </li>
    {/each}
  </ul>
</Dialog>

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
  }
</style>
