<!-- Asks before a key changes a real cluster. The focus begins on Close, so that whatever is typed next does no harm. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { joinSentences, toSentence } from "../../../model/words/format";
  import Dialog from "../../widgets/Dialog.svelte";
  import { dialogs } from "../dialogs.svelte";

  const { title, detail } = $derived(dialogs.confirm ?? { title: "", detail: "" });
  const close = (): null => (dialogs.confirm = null);

  function confirm(): void {
    dialogs.confirm?.run();
    close();
  }
</script>

<Dialog
  bind:open={() => dialogs.confirm !== null, (open) => open || close()}
  title={tc("confirm what a button says", "{action}?", { action: title })}
>
  <p>{joinSentences([detail && toSentence(detail), t("This changes a real cluster, and Back cannot undo it.")])}</p>
  <div class="button-row end">
    <button class="btn" type="button" onclick={close}>{t("Cancel")}</button>
    <button class="btn primary" type="button" onclick={confirm}>{title}</button>
  </div>
</Dialog>
