<!-- The branches of the run as a tree, and what can be compared with this run. -->
<script lang="ts">
  import Columns2 from "@lucide/svelte/icons/columns-2";
  import Pencil from "@lucide/svelte/icons/pencil";
  import Trash2 from "@lucide/svelte/icons/trash-2";
  import { onMount, tick } from "svelte";
  import { t } from "../../../i18n";
  import { formatSeconds } from "../../../model/words/format";
  import { notices } from "../../session/notices.svelte";
  import { playback } from "../../session/playback";
  import { runs } from "../../session/runs";
  import { openComparison } from "./openComparison";
  import { listBranches, type ListedBranch } from "./branches.svelte";

  interface Props {
    /** The button that opens it, above which it is shown. */
    anchor: HTMLElement;
    onclose: () => void;
  }

  const { anchor, onclose }: Props = $props();
  let panel: HTMLDivElement;
  const branches = $derived(listBranches());
  /** The branch whose name is being changed. */
  let renamed = $state(0);

  onMount(() => {
    const box = anchor.getBoundingClientRect();
    // It has no width before.
    panel.showPopover();
    panel.style.left = `${Math.max(8, Math.min(box.left, innerWidth - panel.offsetWidth - 8))}px`;
    panel.style.bottom = `${innerHeight - box.top + 6}px`;
    panel.querySelector("button")?.focus();
  });

  /** The toggle event would come later, when the user may have asked for the panel again. */
  function beforeToggle({ newState }: ToggleEvent): void {
    if (newState === "open") return;
    if (panel.contains(document.activeElement)) anchor.focus();
    onclose();
  }

  async function show(branch: ListedBranch): Promise<void> {
    if (!branch.isCurrent) await playback.switchBranch(branch.id);
  }

  async function compare(branch: ListedBranch | null): Promise<void> {
    panel.hidePopover();
    anchor.focus();
    const comparison = await openComparison();
    await (branch ? comparison?.withBranch(branch.id, () => branch.name) : comparison?.tryBoth());
  }

  async function rename(branch: ListedBranch): Promise<void> {
    renamed = branch.id;
    await tick();
    panel.querySelector("input")?.select();
  }

  function endRename(event: Event & { currentTarget: HTMLInputElement }): void {
    if (renamed === 0) return;
    runs.labelBranch(renamed, { name: event.currentTarget.value.trim() });
    void leaveRename();
  }

  async function leaveRename(): Promise<void> {
    const id = renamed;
    renamed = 0;
    await focusBranch(id);
  }

  /** The element that had the focus is gone. */
  async function focusBranch(id: number): Promise<void> {
    await tick();
    if (document.activeElement === document.body) (panel.querySelector<HTMLElement>(`[data-branch="${id}"]`) ?? panel.querySelector("button"))?.focus();
  }

  function remove({ id, name }: ListedBranch): void {
    runs.labelBranch(id, { deleted: true });
    notices.inform(() => t('The branch "{name}" was deleted.', { name }), {
      label: () => t("Restore it"),
      run: () => runs.labelBranch(id, { deleted: false }),
    });
    void focusBranch(0);
  }
</script>

<div class="panel" bind:this={panel} popover="auto" role="dialog" aria-label={t("Branches")} onbeforetoggle={beforeToggle}>
  <button class="btn try" type="button" onclick={() => void compare(null)}>
    <Columns2 aria-hidden="true" /> {t("Try both")}
  </button>
  <p class="muted">{t("Two copies of the cluster start at this moment, side by side. Do something in one of them, and see what comes of it.")}</p>
  {#if branches.length > 1}
    <h2>{t("Branches")}</h2>
    <ul>
      {#each branches as branch (branch.id)}
        <li class={{ current: branch.isCurrent }} style:--depth={branch.depth}>
          {#if renamed === branch.id}
            <input
              class="field"
              aria-label={t("Name of the branch")}
              maxlength="60"
              value={branch.name}
              onblur={endRename}
              onkeydown={(e) => {
                if (e.key === "Enter") endRename(e);
                if (e.key === "Escape") void leaveRename();
                if (e.key === "Enter" || e.key === "Escape") e.preventDefault();
              }}
            />
          {:else}
            <button class="branch" type="button" data-branch={branch.id} aria-current={branch.isCurrent} onclick={() => void show(branch)}>
              {branch.name}
              {#if branch.depth > 0}<small class="mono muted">{t("from {time}", { time: formatSeconds(branch.forkMicros) })}</small>{/if}
            </button>
            {#if !branch.isCurrent}
              <button class="tool" type="button" aria-label={t("Compare with {branch}", { branch: branch.name })} title={t("Compare with this run")} onclick={() => void compare(branch)}><Columns2 aria-hidden="true" /></button>
            {/if}
            <button class="tool" type="button" aria-label={t("Rename {branch}", { branch: branch.name })} title={t("Rename")} onclick={() => void rename(branch)}><Pencil aria-hidden="true" /></button>
            {#if !branch.isCurrent}
              <button class="tool" type="button" aria-label={t("Delete {branch}", { branch: branch.name })} title={t("Delete")} onclick={() => remove(branch)}><Trash2 aria-hidden="true" /></button>
            {/if}
          {/if}
        </li>
      {/each}
    </ul>
  {/if}
</div>

<style>
  .panel {
    width: min(27rem, calc(100vw - 16px));
    max-height: min(32rem, 70dvh);
    padding: 0.9rem 1rem;
    border-radius: 0.7rem;
  }

  p {
    margin: 0.5rem 0 0;
  }

  h2 {
    margin: 1rem 0 0.3rem;
  }

  li {
    display: flex;
    align-items: center;
    min-height: 2.3rem;
    padding-left: calc(var(--depth) * 1.1rem);
    border-radius: 0.4rem;
  }

  li:hover {
    background: var(--hover);
  }

  .branch,
  .tool {
    min-height: 2.3rem;
    padding: 0.2rem 0.5rem;
  }

  .branch {
    flex: 1;
    min-width: 0;
    text-align: left;
  }

  .current .branch {
    font-weight: 600;
  }

  .current .branch::before {
    content: "● ";
    color: var(--focus);
  }

  small {
    white-space: nowrap;
  }

  .tool {
    color: var(--muted);
  }

  .tool:hover {
    color: var(--text);
  }

  .tool :global(svg) {
    display: block;
    width: 1rem;
    height: 1rem;
  }
</style>
