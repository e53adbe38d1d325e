<!-- Opens logs of etcd or TiKV, a recording or a run. -->
<script lang="ts">
  import { msg, t } from "../../i18n";
  import { filesOfChosenFolder, pastedFile } from "../../source/files/chosenFiles";
  import { openFiles } from "../session/navigation/openFiles";
  import { router } from "../session/navigation/router.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { contributions } from "../session/contributions.svelte";
  import Dialog from "../widgets/Dialog.svelte";
  import WholeFlags from "../widgets/WholeFlags.svelte";
  import { openedRecording } from "../session/openedRecording.svelte";
  import Rich from "../widgets/Rich.svelte";

  const editedCharactersMax = 200_000;
  const touch = matchMedia("(pointer: coarse)").matches;

  let error = $state("");
  let text = $state("");
  let filesInput: HTMLInputElement | undefined = $state();
  let folderInput: HTMLInputElement | undefined = $state();
  const isReading = $derived(openedRecording.reading !== null);
  const id = $props.id();

  $effect(() => {
    if (dialogs.files) error = "";
  });

  function close(): void {
    if (dialogs.files && openedRecording.reading !== null) router.stay();
    dialogs.files = false;
  }

  async function open(files: readonly File[]): Promise<void> {
    error = "";
    if (files.length > 0) error = await openFiles(files, true);
    if (!dialogs.files) text = "";
  }

  function choose({ currentTarget: input }: { currentTarget: HTMLInputElement }): void {
    const files = [...(input.files ?? [])];
    // The same choice can be made again.
    input.value = "";
    void open(input.webkitdirectory ? filesOfChosenFolder(files) : files);
  }

  function explain(): void {
    if (text.trim()) void open([pastedFile(text)]);
    else error = t("Paste some lines first, or choose files.");
  }

  /** A text area takes seconds to lay out a whole log, so that is explained at once. */
  function onpaste(event: ClipboardEvent): void {
    const pasted = event.clipboardData?.getData("text") ?? "";
    if (pasted.length <= editedCharactersMax) return;
    event.preventDefault();
    void open([pastedFile(text ? `${text}\n${pasted}` : pasted)]);
  }

  function enterLogs(): void {
    close();
    dialogs.givenLogs = { fromStage: false };
  }
</script>

<Dialog bind:open={() => dialogs.files, close} title={t("Explain logs")}>
  <p>
    <Rich message={msg("The page reads logs of <b>etcd</b> or <b>TiKV</b>, and says what went wrong and what to do next. A few lines can be enough, and the logs of all members are best.")} />
    {contributions.of("isWatched") ? t("If you choose “Show it to the class”, your class sees them, with names and addresses.") : t("They do not leave this browser.")}
  </p>
  <!-- svelte-ignore a11y_autofocus -->
  <textarea
    class="field mono"
    rows="7"
    wrap="off"
    spellcheck="false"
    autocapitalize="off"
    autofocus={!touch}
    aria-label={t("Lines of a log")}
    placeholder={t("Paste lines of a log here")}
    aria-describedby={error ? `${id}-wrong` : undefined}
    bind:value={text}
    {onpaste}
    onkeydown={(e) => e.key === "Enter" && (e.ctrlKey || e.metaKey) && explain()}
  ></textarea>
  <div class="button-row">
    <button class="btn primary" type="button" disabled={isReading} onclick={explain}>{t("Explain")}</button>
    <button class="btn" type="button" disabled={isReading} onclick={() => filesInput?.click()}>{t("Choose files…")}</button>
    <button class="btn" type="button" disabled={isReading} onclick={() => folderInput?.click()}>{t("Choose a folder…")}</button>
    <input bind:this={filesInput} type="file" multiple hidden aria-label={t("Files")} onchange={choose} />
    <input bind:this={folderInput} type="file" webkitdirectory hidden aria-label={t("Folder")} onchange={choose} />
  </div>
  {#if openedRecording.reading !== null}
    <div class="reading">
      <progress aria-label={t("Reading the logs")} value={openedRecording.reading}></progress>
      <button class="btn" type="button" onclick={() => router.stay()}>{t("Cancel")}</button>
    </div>
  {/if}
  {#if error}<p id="{id}-wrong" class="bad" role="alert"><WholeFlags text={error} /></p>{/if}
  <p class="muted">{t("You can also drop files, folders and archives anywhere on the page. A saved recording or an exported run opens in the same way.")}</p>
  <p><button class="as-link" type="button" onclick={enterLogs}>{t("For the logs of a textbook or an exam, use Enter logs")}</button></p>
</Dialog>

<style>
  p {
    overflow-wrap: anywhere;
  }

  textarea {
    font-size: 0.85rem;
    resize: vertical;
  }

  .reading {
    display: flex;
    align-items: center;
    gap: 0.8rem;
  }

  progress {
    flex: 1;
    accent-color: var(--focus);
  }
</style>
