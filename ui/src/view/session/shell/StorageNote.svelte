<!-- Stands beside the user's work. It says how safe that is in this browser, and offers a file. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { StorageState } from "../../../source/work/work";
  import { shownStorageState } from "../workState";
  import { saveAllWork } from "./saveWork";

  const state = $derived(shownStorageState());
  const isUnsaved = $derived(state === "full" || state === "refused");
  const sentences: Record<StorageState, string> = $derived({
    persistent: t("This browser keeps your work until you delete it, or clear the site’s data."),
    evictable: t("Your work is saved in this browser, which may delete it when space is short, or after a week without a visit."),
    full: t("Your latest changes are not saved, because this browser’s storage is full. Delete some work, or save a file."),
    refused: t("Your latest changes are not saved, because this browser does not let the page store them."),
  });
</script>

<p class={isUnsaved ? "bad" : "muted"} data-testid="storage-note">
  {sentences[state]}
  <button class="as-link" type="button" onclick={() => void saveAllWork()}>{t("Save all your work as a file")}</button>
</p>
