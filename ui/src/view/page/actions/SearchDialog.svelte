<!-- One search for any action, panel, scene or lesson (WAI-ARIA combobox pattern). -->
<script lang="ts">
  import { flushSync, untrack } from "svelte";
  import { t, tn } from "../../../i18n";
  import type { Catalog } from "../../../lesson/catalog";
  import { joinSentences, withRemark } from "../../../model/words/format";
  import { loadAdvice } from "../../../source/staticSite";
  import { loadCatalog } from "../../playground/newRun/loadScene";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { choose, confirmIfReal } from "../../session/shell/controls.svelte";
  import { storeName } from "../../../model/words/describe/names";
  import Dialog from "../../widgets/Dialog.svelte";
  import { rankEntries } from "./rankEntries";
  import { listEntries, type PageEntry } from "./searchEntries";

  const foundMax = 12;
  const id = $props.id();

  let query = $state("");
  let active = $state(0);
  let catalog = $state.raw<Catalog | null>(null);
  let lacksCatalog = $state(false);

  $effect(() => {
    if (!dialogs.search) return;
    [query, active, lacksCatalog] = ["", 0, false];
    if (!untrack(() => catalog))
      loadCatalog().then(
        (loaded) => (catalog = loaded),
        () => (lacksCatalog = true),
      );
  });

  /** The selected store comes first, and without one, the leader. */
  function find(text: string, listed: Catalog | null): PageEntry[] {
    const { selected } = sharedSelection;
    const first = storeName(selected.kind === "store" ? selected.id : (onScreen.region?.leader?.storeId ?? 0));
    const isFirst = ({ role, place }: PageEntry): number => Number(role === undefined || place === first);
    const entries = listEntries(listed).toSorted((a, b) => isFirst(b) - isFirst(a));
    return (text.trim() ? rankEntries(entries, text) : entries).slice(0, foundMax);
  }

  // The rows must not move under the pointer while the cluster runs.
  const found = $derived.by(() => {
    const [text, listed] = [query, catalog];
    return dialogs.search ? untrack(() => find(text, listed)) : [];
  });

  const titleOf = ({ name, place, role }: PageEntry): string => withRemark(name, role === undefined ? "" : place);

  function take(listed: PageEntry | undefined): void {
    if (!listed || listed.refusal) return;
    // Its action is made for the present instant.
    const isSame = ({ name, place, detail, role }: PageEntry): boolean =>
      name === listed.name && place === listed.place && (role !== undefined || detail === listed.detail);
    const entry = listEntries(catalog).find(isSame) ?? listed;
    // A closing dialog takes the focus back to where it was, so it must be gone before the entry moves the focus.
    flushSync(() => (dialogs.search = false));
    if (entry.action ?? entry.changesCluster) confirmIfReal(titleOf(entry), entry.detail, () => choose(entry));
    else choose(entry);
  }

  function onkeydown(event: KeyboardEvent): void {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.isComposing || (!by && event.key !== "Enter")) return;
    event.preventDefault();
    if (!by) return take(found.at(active));
    active = (active + by + found.length) % (found.length || 1);
    document.getElementById(`${id}-${active}`)?.scrollIntoView({ block: "nearest" });
  }
</script>

<Dialog bind:open={dialogs.search} title={t("Search")}>
  <!-- svelte-ignore a11y_autofocus -->
  <input
    class="field"
    type="text"
    role="combobox"
    aria-label={t("Search for an action, a panel, a scene or a lesson")}
    aria-controls="{id}-list"
    aria-expanded={found.length > 0}
    aria-activedescendant={found.length > 0 ? `${id}-${active}` : undefined}
    placeholder={t("slow disk, learner, split vote, …")}
    maxlength="200"
    autocomplete="off"
    autocapitalize="off"
    spellcheck="false"
    autofocus
    bind:value={query}
    oninput={() => (active = 0)}
    {onkeydown}
  />
  <div class="results">
    <ul id="{id}-list" role="listbox" aria-label={t("Results")} hidden={found.length === 0}>
      {#each found as entry, at (entry)}
        <!-- The field has the keys. -->
        <!-- svelte-ignore a11y_click_events_have_key_events -->
        <li id="{id}-{at}" role="option" aria-selected={at === active} aria-disabled={entry.refusal !== ""} onclick={() => take(entry)}>
          <b class={{ mono: entry.isCode }} translate={entry.isCode ? "no" : "yes"}>{titleOf(entry)}</b>
          <span class="muted place">{entry.role ?? entry.place}</span>
          <span class="muted detail">{entry.refusal ? t("Not now: {refusal}", { refusal: entry.refusal }) : entry.detail}</span>
        </li>
      {/each}
    </ul>
    <p class={["muted", { "visually-hidden": found.length > 0 }]} role="status">
      {found.length > 0 ? tn(found.length, "{count} result", "{count} results") : t("Nothing here has these words. Try others.")}
    </p>
    {#if lacksCatalog}<p class="bad">{joinSentences([t("The list of lessons and scenes could not be loaded."), loadAdvice()])}</p>{/if}
  </div>
</Dialog>

<style>
  /* Its height is fixed, so that the field stays where it is. */
  .results {
    display: flex;
    flex-direction: column;
    height: min(28rem, 100dvh - 13rem);
    margin-inline: -0.6rem;
  }

  ul {
    overflow: hidden auto;
  }

  p,
  li {
    padding: 0.35rem 0.6rem;
  }

  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-content: center;
    column-gap: 1rem;
    min-height: 44px;
    border-radius: 0.5rem;
    cursor: pointer;
  }

  li:hover,
  [aria-selected="true"] {
    background: var(--hover);
  }

  [aria-selected="true"] {
    outline: 1px solid var(--focus);
    outline-offset: -1px;
  }

  [aria-disabled="true"] {
    color: var(--muted);
    cursor: default;
  }

  b {
    font-weight: 600;
  }

  .detail {
    grid-column: 1 / -1;
  }
</style>
