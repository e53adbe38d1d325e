<!-- Makes clusters of the class's devices, and shows one of them on the teacher's page, also while the server cannot be reached. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { fromCore, t, tn } from "../../../i18n";
  import { findNewestLog } from "../../../model/decisions/logs";
  import { storeName } from "../../../model/words/describe";
  import { toSentence } from "../../../model/words/format";
  import { findPeer } from "../../../model/state/regions";
  import { liveActivity } from "../../live/liveActivity";
  import { router } from "../../session/navigation/router.svelte";
  import { extensions } from "../../session/extensions";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { classPlace } from "./classPlace";
  import { classroom, clusterUrl } from "./classroom.svelte";
  import ConfirmButton from "../../widgets/ConfirmButton.svelte";
  import { wordName } from "./friendlyName";

  /** The server makes larger clusters if the class does not divide evenly, and adds stores of its own if it is too small. */
  const storesPerCluster = 5;

  /** The page returns to the lesson without waiting for the server. */
  let ending = $state(false);
  $effect(() => {
    if (!classroom.clusters || !classroom.connected) ending = false;
  });
  const clusters = $derived(ending ? null : classroom.clusters);
  const running = $derived(clusters?.clusters ?? []);
  const isRunning = $derived(running.length > 0);
  /** Before the start, the devices that could take part but are not ready are usually phones. */
  const hasClients = $derived(!isRunning && (clusters?.ready ?? 0) < classroom.counts.devices - (classroom.counts.elsewhere ?? 0));
  let chosen = $state("");
  /** A recovered cluster takes the place of the one that was shown, and is the newest. */
  const shown = $derived(running.some((c) => c.id === chosen) ? chosen : (running.at(chosen ? -1 : 0)?.id ?? ""));

  // Afterwards, the page returns to what it showed before.
  $effect(() => (isRunning ? () => classPlace.end() : undefined));
  $effect(() => {
    if (shown && !classroom.areClustersSaved) untrack(show);
  });

  const show = () => void classPlace.show(() => liveActivity(clusterUrl(shown), classroom.secret));
  const send = (request: object) => classroom.send({ clusters: request });

  function end(): void {
    send({ end: true });
    ending = true;
  }

  /** None while the teacher has gone elsewhere. */
  const stores = $derived((router.route.kind === "class" && running.find((c) => c.id === shown)?.stores) || []);
  const connected = $derived(stores.filter((s) => s.connected));
  // People look for their own store.
  $effect(() => {
    if (stores.length === 0) return;
    const owners = new Map(stores.map((s) => [s.id, s.server ? t("the server") : wordName(s.name)]));
    return extensions.use({ owners, awaitDevices: stores.filter((s) => s.awaitsDevice).map((s) => s.id), hasLeft: (id) => !owners.has(id) });
  });
  /** With so many stores, the cluster would survive another crash. */
  const wanted = $derived(stores.length < 3 ? 3 : stores.length + 1);
  const needsStore = $derived(wanted % 2 === 1 && clusters?.ready === 0 && connected.length * 2 > stores.length);
  /** The store with the newest log, from which the cluster can be recovered. */
  const survivor = $derived.by(() => {
    const peers = connected.flatMap((s) => findPeer(onScreen.cluster.stores.find((known) => known.id === s.id), 1) ?? []);
    return connected.length * 2 <= stores.length ? findNewestLog(peers)?.storeId : undefined;
  });
  const selected = $derived(sharedSelection.selected.kind === "store" ? sharedSelection.selected.id : 0);

  const isSelectedAway = $derived(stores.some((s) => s.id === selected && !s.connected));

  /** Lets the selected store leave its cluster, for another one or for good. */
  const move = (to: string) => send({ move: { cluster: shown, store: selected }, to });
</script>

{#if clusters && classroom.connected}
  <div class="notice">
    <!-- It must not move to where another button has just been pressed. -->
    {#if isRunning}
      <ConfirmButton label={t("End the cluster")} yes={t("End it")} onconfirm={end}>
        <p>{tn(running.length, "The stores of the cluster are deleted, with their keys. Your class goes on.", "The stores of all {count} clusters are deleted, with their keys. Your class goes on.")}</p>
      </ConfirmButton>
    {/if}
    {#if isRunning && router.target.kind !== "class"}
      <button class="btn primary" type="button" onclick={show}>{t("Back to the cluster")}</button>
    {/if}
    {#if running.length > 1}
      <select class="field" aria-label={t("Cluster")} bind:value={() => shown, (id) => (chosen = id)}>
        {#each running as { id, stores }, i (id)}<option value={id}>{tn(stores.length, "Cluster {number}: {count} store", "Cluster {number}: {count} stores", { number: i + 1 })}</option>{/each}
      </select>
    {/if}
    {#if running.length > 1 && selected}
      <select class="field" aria-label={t("Move {store}", { store: storeName(selected) })} bind:value={() => "", (to) => to && move(to)}>
        <option value="">{t("Move {store} to…", { store: storeName(selected) })}</option>
        {#each running as { id }, i (id)}{#if id !== shown}<option value={id}>{t("Cluster {number}", { number: i + 1 })}</option>{/if}{/each}
      </select>
    {/if}
    {#if isSelectedAway && !survivor}
      <ConfirmButton label={t("Remove {store}", { store: storeName(selected) })} yes={t("Remove it")} onconfirm={() => move("")}>
        <p>{t("{store} leaves the cluster for good. If its device returns, it can join as a new store.", { store: storeName(selected) })}</p>
      </ConfirmButton>
    {/if}
    {#if survivor}
      <span role="status">{t("{reached} of {all} stores can be reached, which is not a majority", { reached: connected.length, all: stores.length })}</span>
      <ConfirmButton
        label={t("Go on without the others")}
        yes={t("Go on")}
        onconfirm={() => {
          chosen = shown;
          send({ recover: { cluster: shown, store: survivor } });
        }}
      >
        <p>{t("The cluster continues with the data of {store}. What only the others have is lost.", { store: storeName(survivor) })}</p>
      </ConfirmButton>
    {/if}
    {#if needsStore}
      <button
        class="btn"
        type="button"
        title={tn((wanted - 1) / 2, "With {stores} stores, the cluster goes on while {count} of them is down.", "With {stores} stores, the cluster goes on while {count} of them are down.", { stores: wanted })}
        onclick={() => send({ add: shown })}>{t("Add a store on the server")}</button
      >
    {/if}
    {#if !isRunning || clusters.ready > 0}
      <span role="status">{tn(clusters.ready, "{count} device is ready to run a store", "{count} devices are ready to run a store")}</span>
      <button class="btn primary" type="button" disabled={clusters.ready === 0} onclick={() => send({ divide: storesPerCluster })}>
        {isRunning ? t("Let them join") : t("Start the cluster")}
      </button>
    {/if}
    {#if !isRunning && classroom.counts.elsewhere}
      <span role="status">{tn(classroom.counts.elsewhere, "{count} device on another server cannot take part", "{count} devices on other servers cannot take part")}</span>
    {/if}
    {#if clusters.problem}<span class="bad" role="alert">{toSentence(fromCore(clusters.problem))}</span>{/if}
    {#if !isRunning}<button class="btn" type="button" onclick={end}>{t("Cancel")}</button>{/if}
    {#if hasClients}
      <span>{t("Phones can run stores, too. Ask for volunteers, who press “{button}”.", { button: t("Run a store on this device instead") })}</span>
    {/if}
  </div>
{/if}

<style>
  select {
    width: auto;
  }
</style>
