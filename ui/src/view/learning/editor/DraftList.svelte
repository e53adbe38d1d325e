<!-- The other drafts that the user has changed, if there are any. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { editorRoute } from "../../../model/navigation/route";
  import { listDrafts, type Draft } from "../../../lesson/storedDrafts";
  import type { Entry } from "../../../source/work/database";
  import { router } from "../../session/navigation/router.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import SavedList from "../lessons/SavedList.svelte";
  import { drafts } from "./drafts.svelte";

  let open = $state(false);
  let others = $state.raw<readonly Entry<Draft>[]>([]);

  /** While the dialog is open, the list stays as it is, so that a deleted draft can be restored. */
  async function update(): Promise<void> {
    const { id } = drafts;
    if (open) return;
    others = (await listDrafts()).filter((entry) => entry.isWork && entry.id !== id);
  }
  $effect(() => void update());

  async function show(id: string): Promise<void> {
    await drafts.show(id);
    open = false;
    await router.navigate(editorRoute(), { led: true });
  }
</script>

<svelte:window onfocus={update} />

{#if others.length > 0}
  <button class="btn" type="button" aria-haspopup="dialog" onclick={() => (open = true)}>{t("Other drafts")}</button>
{/if}

<Dialog bind:open title={t("Other drafts")}>
  <SavedList entries={others} nameOf={({ text }) => /^#\s+(.+)/m.exec(text)?.[1] ?? t("No title")} onopen={show} />
</Dialog>
