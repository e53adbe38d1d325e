<!-- The keys of the whole cluster, a page at a time. A simulation's follow the instant on the screen; a live cluster's are read on request. -->
<script lang="ts">
  import { tick, untrack } from "svelte";
  import { t } from "../../../i18n";
  import { Capability, type KeyRow } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { isSmallScreen } from "../../widgets/smallScreen";
  import KeyEditor from "./KeyEditor.svelte";
  import { isUnchanged, isWhole, KeyPager } from "./keyPager.svelte";
  import KeyRows from "./KeyRows.svelte";
  import { KeyWrites } from "./keyWrites.svelte";
  import { describeLiveOrigin, describeProblem, describeShortPage, describeSimulatedOrigin } from "./pageText";
  import { parsePrefix } from "./typedBytes";
  import WriteList from "./WriteList.svelte";

  /** As often as other lists are updated during playback. */
  const refreshMillis = 250;
  const id = $props.id();

  let typed = $state("");
  let openedRow = $state.raw<KeyRow | null>(null);
  /** The button that gets the focus back from the editor. */
  let opener: Element | null = null;
  let writeList: WriteList | undefined = $state();

  /** Pages and changes belong to one run or cluster. */
  const { pager, writes } = $derived.by(() => {
    void [onScreen.runNumber, contributions.activity, chosenRun.choice];
    const pager = new KeyPager((value) => commands.ask({ case: "getKeys", value }));
    return { pager, writes: new KeyWrites(() => dialogs.keyTable && void pager.refresh()) };
  });
  const canRead = $derived(onScreen.can(Capability.GET_KEYS));
  const canWrite = $derived(onScreen.can(Capability.PROPOSE));
  const isShown = $derived(dialogs.keyTable && canRead);
  const limits = $derived(onScreen.hello?.limits);
  const prefix = $derived(parsePrefix(typed, limits?.keyBytesMax ?? 0));
  const page = $derived(prefix.bytes ? pager.page : null);
  const branchId = $derived(onScreen.status?.branchId);

  $effect(() => {
    const { bytes } = prefix;
    void pager;
    if (isShown && bytes) untrack(() => pager.search(bytes));
  });

  $effect(() => {
    if (!isShown) return;
    const refresh = (): void => void pager.refresh();
    void pager;
    if (onScreen.isSimulated && !onScreen.playing) void [chosenRun.cluster.seq, onScreen.nowMicros, branchId];
    untrack(refresh);
    if (!onScreen.isSimulated || !onScreen.playing) return;
    const timer = setInterval(refresh, refreshMillis);
    return () => clearInterval(timer);
  });

  $effect(() => {
    if (writes.waiting.length === 0) return;
    const { operations } = chosenRun.cluster;
    untrack(() => writes.follow(operations));
  });

  $effect(() => {
    void [pager, dialogs.keyTable];
    openedRow = null;
  });

  function open(row: KeyRow): void {
    opener = document.activeElement;
    openedRow = row;
  }

  async function closeEditor(hasWritten: boolean): Promise<void> {
    openedRow = null;
    await tick();
    if (hasWritten) await writeList?.focus();
    else if (opener instanceof HTMLElement) opener.focus();
  }

  /** Undo needs the whole value. If that cannot be had, the editor says why. */
  async function remove(row: KeyRow): Promise<void> {
    const asked = pager;
    const read = isWhole(row) ? row : await asked.readRow(row.key);
    if (asked !== pager) return;
    if (typeof read === "string") return open(row);
    const deletion = { key: row.key, after: null };
    if (!isUnchanged(row, read)) writes.refuse(deletion, read.value);
    else if (isWhole(read)) void writes.send({ ...deletion, before: read.value });
    else return open(row);
    await writeList?.focus();
  }
</script>

<Dialog bind:open={dialogs.keyTable} title={t("Keys")}>
  <div class="key-table column">
    {#if !canRead}
      <p class="muted" role="status">
        {onScreen.condition.kind === "running" ? t("The keys cannot be listed here.") : t("Waiting for the cluster…")}
      </p>
    {:else}
      <div class="browser column" hidden={openedRow !== null}>
        <div class="search">
          <label for="{id}-prefix">{t("Keys that begin with")}</label>
          <!-- On a phone, the keyboard would cover the table. -->
          <!-- svelte-ignore a11y_autofocus -->
          <input
            id="{id}-prefix"
            class="field mono"
            type="text"
            enterkeyhint="search"
            autofocus={!isSmallScreen()}
            autocomplete="off"
            autocapitalize="off"
            autocorrect="off"
            spellcheck="false"
            aria-invalid={!prefix.bytes}
            bind:value={typed}
          />
        </div>
        <nav class="button-row" aria-label={t("Pages of keys")}>
          <!-- A disabled button would lose the focus. -->
          <button class="btn" type="button" aria-disabled={pager.pageNumber === 1} onclick={() => pager.previous()}>{t("Previous")}</button>
          <span class="nowrap" role="status">{t("Page {number}", { number: pager.pageNumber })}</span>
          <button class="btn" type="button" aria-disabled={!page || !pager.hasNext} onclick={() => page && pager.next()}>
            {t("Next")}
          </button>
          {#if !onScreen.isSimulated}
            <button class="btn refresh" type="button" aria-disabled={pager.isReading} onclick={() => void pager.refresh()}>
              {t("Refresh")}
            </button>
          {/if}
        </nav>
        <p class="bad" role="alert">{prefix.mistake ?? (page ? describeProblem(page) : pager.failure)}</p>
        <div class="rows">
          {#if page && page.rows.length > 0}<KeyRows rows={page.rows} {canWrite} onopen={open} ondelete={(row) => void remove(row)} />{/if}
          <p class="muted" role="status">
            {#if page}{describeShortPage(page, pager.prefix, pager.pageNumber)}{:else if prefix.bytes && !pager.failure}{t("Reading…")}{/if}
          </p>
        </div>
        {#if page && (page.rows.length > 0 || !page.problem)}
          <p class="muted">{onScreen.isSimulated ? describeSimulatedOrigin(page) : describeLiveOrigin(pager.readMicros)}</p>
        {/if}
      </div>
      {#if openedRow}
        <KeyEditor listed={openedRow} {pager} {writes} {canWrite} valueBytesMax={limits?.valueBytesMax ?? 0} onclose={closeEditor} />
      {/if}
      <WriteList bind:this={writeList} {writes} {canWrite} />
    {/if}
  </div>
</Dialog>

<style>
  :global(dialog):has(.key-table) {
    width: min(58rem, 100vw - 1rem);
    max-width: none;
  }

  /* The height does not depend on the rows, so that the search field stays where it is. */
  .key-table {
    height: clamp(18rem, 100dvh - 8.5rem, 50rem);
  }

  .browser {
    flex: 1;
    min-height: 0;
  }

  .browser[hidden] {
    display: none;
  }

  .search {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0.3rem 0.7rem;
  }

  .search input {
    flex: 1 1 14rem;
    width: auto;
  }

  nav {
    align-items: center;
  }

  .btn[aria-disabled="true"] {
    color: var(--faint);
    cursor: default;
  }

  .refresh {
    margin-left: auto;
  }

  .rows {
    position: relative;
    flex: 1;
    min-height: 4rem;
    overflow-y: auto;
  }

  p {
    overflow-wrap: anywhere;
  }

  .rows p {
    margin-top: 0.5rem;
  }

  /* It stays in the document, so that screen readers announce what appears in it. */
  .bad:empty {
    margin-top: -0.6rem;
  }
</style>
