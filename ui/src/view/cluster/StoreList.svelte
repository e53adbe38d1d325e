<script lang="ts">
  import { t } from "../../i18n";
  import { addStore } from "../../model/actions/builders";
  import { joinableStores } from "../../model/actions/joinCommand";
  import { describeRole, describeStore, storeName } from "../../model/words/describe";
  import { displayRole, memberOn, type DisplayRole } from "../../model/state/members";
  import { findPeer } from "../../model/state/regions";
  import type { Store } from "../../model/state/state";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../session/chosenRun.svelte";
  import { commands } from "../session/commands";
  import { contributions } from "../session/contributions.svelte";
  import { menuForChosenRuns } from "../session/menuForChosenRuns";
  import { onScreen } from "../session/onScreen.svelte";
  import { playback } from "../session/playback";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import type { Menus } from "../widgets/CommandMenu.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";
  import { whyItem, type MenuItem } from "../widgets/Menu.svelte";
  import MenuButton from "../widgets/MenuButton.svelte";
  import RoleMark from "../stage/stores/RoleMark.svelte";

  interface Props {
    onchoose: (item: MenuItem) => void;
  }

  const { onchoose }: Props = $props();

  const stores = $derived(chosenRun.cluster.stores);
  const chosen = $derived.by(() => {
    const selected = sharedSelection.selected;
    return selected.kind === "store" ? stores.find((s) => s.id === selected.id) : undefined;
  });

  const canAdd = $derived(onScreen.can(Capability.ADD_STORES) && stores.length < onScreen.storesMax);
  const joinable = $derived(joinableStores(onScreen.hello, contributions.of("owners") !== undefined));
  let showsJoin = $state(false);
  /** The newest store, if it runs and no region has it as a member; otherwise 0. */
  const emptyStoreId = $derived.by(() => {
    const newest = stores.at(-1);
    if (!newest?.up || chosenRun.regions.length === 0) return 0;
    return chosenRun.regions.some((r) => memberOn(r.region, newest.id)) ? 0 : newest.id;
  });

  function roleInRegion(store: Store): DisplayRole {
    return displayRole(store, findPeer(store, onScreen.regionId));
  }

  function menuItems({ menuActions }: Menus, store: Store): readonly MenuItem[] {
    const { regionId, can } = onScreen;
    const awaitDevices = contributions.of("awaitDevices");
    const actions = menuForChosenRuns((run) =>
      menuActions({ kind: "store", id: store.id }, run, regionId, can, onScreen.nowMicros, awaitDevices),
    );
    const why = whyItem(() => sharedSelection.askWhy({ kind: "store", id: store.id }));
    if (!onScreen.can(Capability.STEP)) return [...actions, why];
    const refusal = store.up ? "" : t("it is down");
    return [...actions, why, { name: t("Run to its next tick"), detail: t("and pause there"), refusal, action: null, run: () => void playback.tick(store.id) }];
  }
</script>

<section aria-labelledby="stores-title">
  <h2 id="stores-title">{chosenRun.isOther ? t("Stores of the other run") : t("Stores")}</h2>
  {#if stores.length === 0}
    <p class="muted">{t("The stores will appear when the cluster starts.")}</p>
  {/if}
  <!-- svelte-ignore a11y_no_redundant_roles -->
  <ul role="list" aria-label={t("Stores")}>
    {#each stores as store (store.id)}
      {@const selected = chosen?.id === store.id}
      {@const description = describeStore(store, onScreen.regionId)}
      {@const hovered = sharedSelection.hovered.kind === "store" && sharedSelection.hovered.id === store.id}
      <li
        class:selected
        class:hovered
        aria-label={description}
        onmouseenter={() => sharedSelection.hover({ kind: "store", id: store.id })}
        onmouseleave={() => sharedSelection.hover({ kind: "none" })}
      >
        <button
          class="name"
          type="button"
          aria-pressed={selected}
          aria-label={description}
          onclick={() => sharedSelection.select(selected ? { kind: "none" } : { kind: "store", id: store.id })}
        >
          <RoleMark role={roleInRegion(store)} />
          <b>{storeName(store.id)}</b>
          <span class="role muted ellipsis">{describeRole(store, onScreen.regionId)}</span>
        </button>
        <MenuButton label={t("Actions for {store}", { store: storeName(store.id) })} items={(menus) => menuItems(menus, store)} {onchoose} />
      </li>
    {/each}
  </ul>
  {#if joinable}
    <div class="button-row"><button class="btn" type="button" aria-haspopup="dialog" onclick={() => (showsJoin = true)}>{t("Add store")}</button></div>
    <LazyComponent stays wanted={showsJoin} load={() => import("./JoinStoreDialog.svelte")}>
      {#snippet children(JoinStoreDialog)}<JoinStoreDialog bind:open={showsJoin} stores={joinable} />{/snippet}
    </LazyComponent>
  {:else if onScreen.capabilities.has(Capability.ADD_STORES)}
    <div class="button-row"><button class="btn" type="button" disabled={!canAdd} onclick={() => void commands.act(addStore())}>{t("Add store")}</button></div>
  {/if}
  <LazyComponent wanted={emptyStoreId > 0 && onScreen.can(Capability.CHANGE_REGIONS)} load={() => import("./EmptyStoreHint.svelte")}>
    {#snippet children(EmptyStoreHint)}<EmptyStoreHint storeId={emptyStoreId} {onchoose} />{/snippet}
  </LazyComponent>
</section>

<style>
  ul {
    margin: 0 -0.45rem;
  }

  li {
    display: flex;
    align-items: center;
    gap: 0.2rem;
    padding-right: 0.2rem;
    border-radius: 0.45rem;
  }

  li.hovered,
  li:hover {
    background: var(--hover);
  }

  li.selected {
    background: var(--raised);
    box-shadow: inset 2px 0 0 var(--focus);
    border-radius: 0 0.45rem 0.45rem 0;
  }

  @media (hover: hover) {
    li:not(:hover, :focus-within, .selected) > :global([aria-haspopup]) {
      opacity: 0;
    }
  }

  .name {
    display: flex;
    align-items: center;
    gap: 0.55rem;
    flex: 1;
    min-width: 0;
    padding: 0.3rem 0.45rem;
    border-radius: 0.45rem;
    text-align: left;
  }

  .role {
    font-size: 0.925rem;
  }

  .button-row {
    align-items: center;
    gap: 0.6rem;
    margin-top: 0.6rem;
  }
</style>
