<!-- Chooses the regions, stores and kinds of events that the server sends. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t, tc } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { messageTypeName, messageTypeLabel } from "../../../model/words/describe/messages";
  import { describeKeyRange } from "../../../model/words/describe/names";
  import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import FilterFields from "./FilterFields.svelte";
  import { liveConnection } from "./liveConnection.svelte";
  import { showEverything, heartbeats, messageTypes, describeLiveFilter, isUnfiltered, withHiddenTypes, validationError, type LiveEventFilter } from "./liveEventFilter";

  let draft = $state.raw<LiveEventFilter>(showEverything);
  let error = $state("");
  let applying = $state(false);

  // Input is kept while the cluster continues in the background.
  $effect(() => {
    if (!liveConnection.filterDialogOpen) return;
    draft = untrack(() => liveConnection.eventFilter);
    error = "";
  });

  // An error is cleared when the selection changes.
  $effect(() => {
    void draft;
    error = "";
  });

  const regions = $derived([
    ...onScreen.regions.map(({ id, region }) => ({ id, name: t("region {region}", { region: id }), detail: describeKeyRange(region) })).sort((a, b) => a.id - b.id),
    ...missingIds(draft.regions, onScreen.regions.map((r) => r.id)).map((id) => ({ id, name: t("region {region}", { region: id }), detail: t("not in the cluster now") })),
  ]);
  const stores = $derived([
    ...onScreen.cluster.stores.map(({ id }) => ({ id, name: storeName(id) })),
    ...missingIds(draft.stores, onScreen.cluster.stores.map((s) => s.id)).map((id) => ({ id, name: storeName(id), detail: t("not in the cluster now") })),
  ]);
  const storeFirst = $derived(sharedSelection.selected.kind === "store" ? sharedSelection.selected.id : (onScreen.region?.leader?.storeId ?? 1));
  const heartbeatsHidden = $derived(heartbeats.every((type) => draft.hiddenTypes.includes(type)));

  function missingIds(chosen: readonly number[] | null, there: readonly number[]): readonly number[] {
    return (chosen ?? []).filter((id) => !there.includes(id));
  }

  function toggle(type: MessageType): void {
    const out = new Set(draft.hiddenTypes);
    if (!out.delete(type)) out.add(type);
    draft = withHiddenTypes(draft, out);
  }

  function hideHeartbeats(out: boolean): void {
    const rest = draft.hiddenTypes.filter((type) => !heartbeats.includes(type));
    draft = withHiddenTypes(draft, out ? [...rest, ...heartbeats] : rest);
  }

  async function applyFilter(filter: LiveEventFilter): Promise<void> {
    error = validationError(filter);
    if (error) return;
    applying = true;
    const refusal = await liveConnection.setEventFilter(filter);
    error = refusal?.() ?? "";
    applying = false;
    if (!error) liveConnection.filterDialogOpen = false;
  }

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    void applyFilter(draft);
  }
</script>

<Dialog bind:open={liveConnection.filterDialogOpen} title={t("Choose events")}>
  <form onsubmit={submit}>
    <p class="muted">
      {t("The role, term, log and keys of every store are always shown. Choose for which regions, stores and message types you also want to see each event. Your choice applies from now on, also after a reconnect.")}
    </p>
    <FilterFields legend={t("Regions")} items={regions} first={onScreen.regionId} bind:chosen={() => draft.regions, (regions) => (draft = { ...draft, regions })} />
    <FilterFields legend={t("Stores")} items={stores} first={storeFirst} bind:chosen={() => draft.stores, (stores) => (draft = { ...draft, stores })} />
    <fieldset>
      <legend>{t("Messages")}</legend>
      <div class="quick">
        <label class="option"><input type="checkbox" checked={heartbeatsHidden} onchange={(e) => hideHeartbeats(e.currentTarget.checked)} />{t("Hide heartbeats")}</label>
        <button class="as-link" type="button" onclick={() => (draft = withHiddenTypes(draft, []))}>{t("Select all")}</button>
        <button class="as-link" type="button" onclick={() => (draft = withHiddenTypes(draft, messageTypes))}>{t("Select none")}</button>
      </div>
      <div class="types">
        {#each messageTypes as type (type)}
          <label class="option" title={messageTypeName(type)}>
            <input type="checkbox" checked={!draft.hiddenTypes.includes(type)} onchange={() => toggle(type)} />
            {type === MessageType.OTHER ? tc("message type", "other") : messageTypeLabel(type)}
          </label>
        {/each}
      </div>
    </fieldset>
    <fieldset>
      <legend>{t("Ticks")}</legend>
      <label class="option"><input type="checkbox" checked={draft.ticks} onchange={(e) => (draft = { ...draft, ticks: e.currentTarget.checked })} />{t("Show ticks; without them, the timer rings do not move")}</label>
    </fieldset>
    {#if error}<p class="bad" role="alert">{error}</p>{/if}
    <div class="button-row end sticky">
      <p class="muted" aria-live="polite">{applying ? t("Waiting for the server…") : t("Shows {events}.", { events: describeLiveFilter(draft) })}</p>
      {#if !isUnfiltered(draft) || !isUnfiltered(liveConnection.eventFilter)}
        <button class="btn" type="button" disabled={applying} onclick={() => void applyFilter(showEverything)}>{t("Show everything")}</button>
      {/if}
      <button class="btn primary" type="submit" disabled={applying}>{tc("apply a filter", "Show")}</button>
    </div>
  </form>
</Dialog>

<style>
  form {
    gap: 0.9rem;
  }

  /* Also applies to the fieldsets of FilterFields. */
  form :global(fieldset) {
    min-width: 0;
  }

  form :global(legend) {
    padding: 0;
    margin-bottom: 0.3rem;
    color: var(--muted);
    font-size: 0.925rem;
    font-weight: 600;
  }

  .quick {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0.35rem 1rem;
    margin-bottom: 0.4rem;
  }

  .types {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(13.5rem, 1fr));
    gap: 0 0.8rem;
    padding: 0.5rem 0.7rem;
    border: 1px solid var(--line);
    border-radius: 0.55rem;
  }

  form :global(label) {
    gap: 0.45rem;
    min-height: 1.7rem;
    cursor: pointer;
  }

  form :global(input) {
    flex: none;
  }

  .end {
    align-items: center;
  }

  .end p {
    flex: 1 1 12rem;
  }
</style>
