<!-- The stores for keyboards and screen readers. It is only visible while it has the focus. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { Selection } from "../../../model/navigation/selection";
  import { describeStore, storeName } from "../../../model/words/describe";
  import { displayRole, type DisplayRole } from "../../../model/state/members";
  import { findPeer } from "../../../model/state/regions";
  import type { Store } from "../../../model/state/state";
  import { tickItems } from "../inspector/tickItems";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { menuForChosenRuns } from "../../session/menuForChosenRuns";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import type { Menus } from "../../widgets/CommandMenu.svelte";
  import { whyItem, type MenuItem } from "../../widgets/menuItem";
  import MenuButton from "../../widgets/MenuButton.svelte";
  import RoleMark from "../../pictures/stage/stores/RoleMark.svelte";

  interface Props {
    onchoose: (item: MenuItem) => void;
    onselect: (selection: Selection) => void;
  }

  const { onchoose, onselect }: Props = $props();

  const stores = $derived(chosenRun.cluster.stores);
  const chosen = $derived.by(() => {
    const selected = sharedSelection.selected;
    return selected.kind === "store" ? stores.find((s) => s.id === selected.id) : undefined;
  });


  function roleInRegion(store: Store): DisplayRole {
    return displayRole(store, findPeer(store, onScreen.regionId));
  }

  function menuItems({ menuActions }: Menus, store: Store): readonly MenuItem[] {
    const { regionId, can, nowMicros } = onScreen;
    const awaitDevices = contributions.of("awaitDevices");
    const actions = menuForChosenRuns((run) =>
      menuActions({ kind: "store", id: store.id }, run, regionId, can, nowMicros, awaitDevices),
    );
    const why = whyItem(() => panels.inspect({ kind: "store", id: store.id }, "why"));
    return [...actions, why, ...tickItems(store)];
  }
</script>

<!-- WebKit applies this part's style sheet late while others load. Until then, the list must not take room from the stage. -->
<section style:position="absolute" aria-labelledby="stores-title">
  <h2 id="stores-title">{chosenRun.isOther ? t("Stores of the other run") : t("Stores")}</h2>
  <!-- svelte-ignore a11y_no_redundant_roles -->
  <ul role="list" aria-label={t("Stores")}>
    {#each stores as store (store.id)}
      {const selected = $derived(chosen?.id === store.id)}
      {const description = $derived(describeStore(store, onScreen.regionId))}
      <li aria-label={description}>
        <button
          class="name"
          type="button"
          aria-pressed={selected}
          aria-label={description}
          onclick={() => onselect(selected ? { kind: "none" } : { kind: "store", id: store.id })}
        >
          <RoleMark role={roleInRegion(store)} />
          <b>{storeName(store.id)}</b>
        </button>
        <MenuButton label={t("Actions for {store}", { store: storeName(store.id) })} items={(menus) => menuItems(menus, store)} {onchoose} />
      </li>
    {/each}
  </ul>
</section>

<style>
  section {
    z-index: 4;
    top: var(--sentence-height);
    left: 0.5rem;
    padding: 0.5rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.55rem;
    background: var(--panel);
  }

  section:not(:focus-within) {
    clip-path: inset(50%);
  }

  li,
  .name {
    display: flex;
    align-items: center;
    gap: 0.4rem;
  }

  .name {
    flex: 1;
    padding: 0.3rem 0.45rem;
    border-radius: 0.45rem;
  }

  [aria-pressed="true"] {
    background: var(--raised);
  }
</style>
