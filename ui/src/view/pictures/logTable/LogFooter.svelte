<!-- The line below the table of logs: its key or a sentence about one cell, and the way to older entries and back. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import ChevronLeft from "@lucide/svelte/icons/chevron-left";
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import ChevronsRight from "@lucide/svelte/icons/chevrons-right";
  import FoldHorizontal from "@lucide/svelte/icons/fold-horizontal";
  import Pencil from "@lucide/svelte/icons/pencil";
  import UnfoldHorizontal from "@lucide/svelte/icons/unfold-horizontal";
  import "./entryLooks.css";
  import { hasUnaware, hollowStatus, type StoreLog } from "../../../model/logTable/storeLogs";
  import { describeCommitStatus } from "../../../model/words/describe/entries";
  import { isInferred } from "../../../model/words/describe/names";

  interface Props {
    explanation: string;
    isNarrow: boolean;
    isCompact: boolean;
    hasEntries: boolean;
    logs: readonly StoreLog[];
    /** Where the buttons lead; null: nowhere. */
    older: number | null;
    newer: number | null;
    onturn: (until: number) => void;
    /** Set if the table can change between its compact form and the other. */
    ontoggle?: () => void;
    onedit?: () => void;
  }
  const { explanation, isNarrow, isCompact, hasEntries, logs, older, newer, onturn, ontoggle, onedit }: Props = $props();
  const hasApplied = $derived(logs.some((log) => log.applied > 0));
  const hidesCommits = $derived(logs.some((log) => log.hidesCommit));
  const termKey = $derived(isCompact ? t("Numbers are terms") : t("{label}: term 1", { label: "t1" }));
</script>

{#snippet button(name: string, Icon: typeof ChevronLeft, onclick: (() => void) | null)}
  <button type="button" aria-label={name} title={name} aria-disabled={onclick === null} {onclick}>
    <Icon aria-hidden="true" />
  </button>
{/snippet}

{#snippet turn(name: string, Icon: typeof ChevronLeft, until: number | null)}
  {@render button(name, Icon, until === null ? null : () => onturn(until))}
{/snippet}

<div class={["footer", { narrow: isNarrow }]}>
  {@render turn(t("Older entries"), ChevronLeft, older)}
  <!-- Screen readers find all of this in the cells. -->
  <div class="key" aria-hidden="true">
    {#if explanation}
      <p>{explanation}</p>
    {:else if hidesCommits}
      <p>{t("Commits are hidden until the answer.")}</p>
    {:else if hasEntries && isInferred()}
      <div class="items">
        {#if isCompact}<span>{termKey}</span>{/if}
        <span><i class="log-box entry"></i>{t("inferred")}</span>
        <span><i class="log-box entry committed"></i>{t("committed, says this leader")}</span>
        {#if hasApplied}<span><i class="log-box entry applied"></i>{t("applied")}</span>{/if}
        <span><i class="mark log-match"></i>{t("acknowledged")}</span>
        {#if !isCompact}<span>{termKey}</span>{/if}
      </div>
    {:else if hasEntries}
      <div class="items">
        {#if isCompact}<span>{termKey}</span>{/if}
        <span><i class="log-box entry"></i>{describeCommitStatus(hollowStatus(logs))}</span>
        {#if !isNarrow || hasUnaware(logs)}<span><i class="log-box entry unaware"></i>{describeCommitStatus("unaware")}</span>{/if}
        {#if !isNarrow}<span><i class="log-box entry committed"></i>{t("committed")}</span>{/if}
        <span><i class="log-box entry committed applied"></i>{t("applied")}</span>
        <span><i class="log-box entry unsynced"></i>{t("not synced")}</span>
        <span><i class="mark log-match"></i>{tc("index", "match")}</span>
        <span><i class="mark log-next"></i>{tc("index", "next")}</span>
        <span><i class="log-box snapshot"></i>{t("snapshot")}</span>
        {#if !isCompact}<span>{termKey}</span>{/if}
      </div>
    {/if}
  </div>
  {@render turn(t("Newer entries"), ChevronRight, newer)}
  {@render turn(t("Follow the newest entries"), ChevronsRight, newer === null ? null : 0)}
  {#if ontoggle}
    {@render button(isCompact ? t("Show commands") : t("Show terms only"), isCompact ? UnfoldHorizontal : FoldHorizontal, ontoggle)}
  {/if}
  {#if onedit}{@render button(t("Edit these logs"), Pencil, onedit)}{/if}
</div>

<style>
  .footer {
    position: relative;
    display: flex;
    height: calc(24 * var(--px));
    contain: size layout;
    color: var(--muted);
  }

  /* A long sentence covers what is below the table. */
  .footer:has(p) {
    z-index: 5;
  }

  .key {
    flex: 1;
    min-width: 0;
  }

  p {
    padding: calc(4 * var(--px)) 3px;
    background: var(--panel);
    color: var(--text);
    line-height: calc(16 * var(--px));
    white-space: normal;
    overflow-wrap: anywhere;
    pointer-events: none;
  }

  /* Items that do not fit are left out whole. */
  .items {
    display: flex;
    flex-wrap: wrap;
    gap: 0 calc(14 * var(--px));
    height: 100%;
    padding-left: 3px;
    overflow: hidden;
  }

  .narrow .items {
    column-gap: calc(7 * var(--px));
  }

  span {
    display: flex;
    align-items: center;
    gap: calc(4 * var(--px));
    height: 100%;
  }

  i {
    --tint: var(--muted);
    position: relative;
    width: calc(13 * var(--px));
    height: calc(12 * var(--px));
  }

  .mark {
    width: calc(3 * var(--px));
    height: calc(16 * var(--px));
  }

  .log-next {
    margin-right: calc(3 * var(--px));
  }

  button {
    display: grid;
    place-items: center;
    align-self: center;
    width: calc(26 * var(--px));
    height: 100%;
    padding: 0;
    color: var(--link);
    outline-offset: -2px;
  }

  button[aria-disabled="true"] {
    color: var(--edge);
    cursor: default;

    &:not(:focus) {
      display: none;
    }
  }

  button :global(svg) {
    width: calc(16 * var(--px));
    height: calc(16 * var(--px));
  }
</style>
