<!-- Gives the answer about logs as Markdown. The text is shown, so that it can be checked, and be had without the clipboard. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { answerMarkdown } from "../../../model/words/answerMarkdown";
  import { answerWithoutNames } from "../../../source/recording/anonymousRecording";
  import Dialog from "../../widgets/Dialog.svelte";
  import { openedRecording } from "../../session/openedRecording.svelte";
  import { wordAnswer } from "../../../model/words/phrase";

  const { opened, shown, answer } = openedRecording;
  const recordings = shown ? [shown, ...(opened?.clusters ?? []).filter((other) => other !== shown)] : [];
  let open = $state(false);
  let anonymous = $state(false);
  let field: HTMLTextAreaElement | undefined = $state();
  const text = $derived(open && answer ? answerMarkdown(wordAnswer(anonymous ? answerWithoutNames(answer, recordings) : answer)) : "");
  /** What came of copying a text. */
  let copied = $state.raw({ text: "", sentence: "" });

  async function copy(): Promise<void> {
    let isCopied = true;
    try {
      await navigator.clipboard.writeText(text);
    } catch {
      field?.focus();
      field?.select();

      isCopied = document.execCommand("copy");
    }
    copied = {
      text,
      sentence: isCopied ? t("Copied.") : t("The browser did not allow that. The text is selected, so you can copy it yourself."),
    };
  }

  function show(): void {
    copied = { text: "", sentence: "" };
    open = true;
  }
</script>

<button class="btn" type="button" onclick={show}>{t("Copy the answer…")}</button>

<Dialog bind:open title={t("Copy the answer")}>
  <p>{t("This is Markdown for a bug report. It quotes the logs, so read it before you post it.")}</p>
  <label><input type="checkbox" bind:checked={anonymous} /> {t("Remove names and addresses")}</label>
  <textarea bind:this={field} class="field mono" aria-label={t("The answer as Markdown")} translate="no" readonly rows="12" value={text}
  ></textarea>
  <div class="button-row end">
    <span role="status">{copied.text === text ? copied.sentence : ""}</span>
    <button class="btn primary" type="button" onclick={() => void copy()}>{t("Copy")}</button>
  </div>
</Dialog>

<style>
  textarea {
    font-size: 0.85rem;
    resize: vertical;
  }

  span {
    flex: 1;
    align-self: center;
  }
</style>
