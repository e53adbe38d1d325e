<!-- One of the user's runs, and what they can do with it. -->
<script lang="ts">
  import { tick } from "svelte";
  import { t } from "../../../i18n";
  import { ownRun } from "../../../model/navigation/route";
  import type { Entry } from "../../../source/work/database";
  import type { KeptRun } from "../../../source/work/keptRun";
  import type { RunValue } from "../../../source/work/runRecord";
  import { Item } from "../../../source/work/work";
  import { dialogs } from "../../session/dialogs.svelte";
  import { router } from "../../session/navigation/router.svelte";
  import { runs } from "../../session/runs";
  import { saveWork } from "../../session/shell/saveWork";
  import RunPicture from "./RunPicture.svelte";
  import { describeRun } from "./runList";

  interface Props {
    entry: Entry<RunValue>;
    ondelete: () => void;
  }

  const { entry, ondelete }: Props = $props();

  const nameCharactersMax = 200;
  const { title, details, stores } = $derived(describeRun(entry));
  const isShown = $derived(router.playground.run === entry.id);
  const isWork = $derived(entry.isWork);
  let isRenaming = $state(false);
  let row: HTMLElement;

  /** Two copies of the run on the stage would take each other for another tab's. */
  const shownRun = (): KeptRun | null => (runs.kept?.id === entry.id ? runs.kept : null);

  async function openItem(): Promise<Item<RunValue> | null> {
    return shownRun()?.item ?? Item.open<RunValue>("run", entry.id);
  }

  function open(): void {
    dialogs.yourRuns = false;
    if (!isShown) void router.navigate({ ...ownRun, run: entry.id });
  }

  async function focusFirst(): Promise<void> {
    await tick();
    row.querySelector("button")?.focus();
  }

  async function rename(typed: string): Promise<void> {
    if (!isRenaming) return;
    isRenaming = false;
    const name = typed.trim();
    if (name === title) return;
    const kept = shownRun();
    if (kept) kept.about = { ...kept.about, name };
    const item = await openItem();
    // It keeps its time, and so its place in the list.
    await item?.put({ isWork, changedMillis: item.entry!.changedMillis, value: { ...item.entry!.value, name } });
  }

  function endRenaming(event: KeyboardEvent & { currentTarget: HTMLInputElement }): void {
    if (event.isComposing || (event.key !== "Enter" && event.key !== "Escape")) return;
    // Escape would also close the dialog.
    event.preventDefault();
    void rename(event.key === "Enter" ? event.currentTarget.value : title);
    void focusFirst();
  }

  async function duplicate(): Promise<void> {
    const item = await openItem();
    const value = item && { ...item.entry!.value, name: t("Copy of {title}", { title }).slice(0, nameCharactersMax) };
    if (value) await new Item("run").save(value, { isChange: true, body: item.body });
  }

  async function save(): Promise<void> {
    const item = await openItem();
    if (item) saveWork([item], `run-${title.replace(/[^\p{L}\d]+/gu, "-").slice(0, 40)}`);
  }

  /** The button that is pressed goes away, so the focus moves to the one that takes its place. */
  let keepsFocus = false;
  $effect(() => {
    void isWork;
    if (keepsFocus) void focusFirst();
    keepsFocus = false;
  });

  async function setDeleted(isDeleted: boolean): Promise<void> {
    ondelete();
    const item = await openItem();
    keepsFocus = true;
    await item?.setDeleted(isDeleted);
  }
</script>

<!-- The list has each icon once. As components, they would take half of a row's time. -->
{#snippet icon(name: string)}<svg viewBox="0 0 24 24" aria-hidden="true"><use href="#run-icon-{name}" /></svg>{/snippet}

<li bind:this={row} class={{ shown: isShown }}>
  {#if !isWork}
    <p class="words muted" role="status"><bdi class="ellipsis">{t("Deleted: {title}", { title })}</bdi></p>
    <button class="btn" type="button" onclick={() => void setDeleted(false)}>{t("Undo")}</button>
  {:else}
    {#if isRenaming}
      <div class="run">
        <RunPicture {stores} />
        <input
          class="field"
          aria-label={t("Name of the run")}
          maxlength={nameCharactersMax}
          value={title}
          onkeydown={endRenaming}
          onblur={({ currentTarget }) => void rename(currentTarget.value)}
          {@attach (input) => (input.focus(), input.select())}
        />
      </div>
    {:else}
      <button class="run" type="button" aria-current={isShown} onclick={open}>
        <RunPicture {stores} />
        <span class="words">
          <bdi class="ellipsis" {title}>{title}</bdi>
          <span class="muted">{isShown ? `${t("On the stage")} · ${details}` : details}</span>
        </span>
      </button>
    {/if}
    <div class="tools" role="group" aria-label={title}>
      <button class="btn icon" type="button" aria-label={t("Rename")} title={t("Rename")} onclick={() => (isRenaming = true)}>
        {@render icon("pencil")}
      </button>
      <button class="btn icon" type="button" aria-label={t("Duplicate")} title={t("Duplicate")} onclick={duplicate}>
        {@render icon("copy")}
      </button>
      <button class="btn icon" type="button" aria-label={t("Export")} title={t("Save it as a file, with all its branches")} onclick={save}>
        {@render icon("download")}
      </button>
      <button class="btn icon" type="button" aria-label={t("Delete")} title={t("Delete")} onclick={() => void setDeleted(true)}>
        {@render icon("trash")}
      </button>
    </div>
  {/if}
</li>

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: end;
    gap: 0.25rem 0.5rem;
    min-height: 3.7rem;
    padding: 0.35rem;
    border-radius: 0.6rem;
  }

  .shown {
    background: var(--raised);
  }

  .run {
    display: flex;
    flex: 1 1 14rem;
    align-items: center;
    gap: 0.7rem;
    min-width: 0;
    padding: 0;
    border: 0;
    border-radius: 0.5rem;
    background: none;
    color: inherit;
    font: inherit;
    text-align: start;
  }

  button.run {
    cursor: pointer;

    &:hover {
      background: var(--hover);
    }
  }

  input {
    flex: 1;
    min-width: 0;
  }

  .words {
    display: grid;
    flex: 1;
    min-width: 0;
    margin: 0;
    overflow-wrap: anywhere;
  }

  .tools {
    display: flex;
    gap: 0.25rem;
  }
</style>
