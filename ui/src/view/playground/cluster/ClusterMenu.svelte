<!-- What can be done to the whole cluster. Each item keeps its place, whether it applies or not. -->
<script module lang="ts">
  import { t } from "../../../i18n";
  import { addStore, heal, partition, setWorkloads } from "../../../model/actions/builders";
  import { refusalReason } from "../../../model/actions/capabilities";
  import { joinableStores } from "../../../model/actions/joinCommand";
  import { countAllClients, workloadsDefault } from "../../../model/actions/workloadSettings";
  import { PartitionKind, type Workload } from "../../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { runItem, type MenuItem } from "../../widgets/menuItem";
  import { activeFaults, canRepair, healAll } from "./faults.svelte";

  /** The load that each run had last, which starts again. */
  const lastLoad: { own?: readonly Workload[]; other?: readonly Workload[] } = {};

  function setLoad(isOn: boolean): void {
    void commands.act(({ config }, isOther) => {
      const run = isOther ? "other" : "own";
      if (config && countAllClients(config.workloads) > 0) lastLoad[run] = config.workloads;
      return setWorkloads(isOn ? (lastLoad[run] ?? workloadsDefault()) : []);
    });
  }

  function faultItems(): MenuItem[] {
    if (!panels.tabs.includes("faults")) return [];
    const isBeyondRepair = activeFaults.list.length > 0 && !activeFaults.list.some(canRepair);
    const healRefusal = refusalReason(heal(), onScreen.can) || (isBeyondRepair ? t("only their devices can start these stores") : "");
    const partitionRefusal = refusalReason(partition(PartitionKind.SYMMETRIC, []), onScreen.can);
    return [
      runItem(t("Partition…"), t("split the network into two sides"), () => (dialogs.partition = true), partitionRefusal),
      { ...runItem(t("Heal all"), t("repairs all faults"), healAll, healRefusal), changesCluster: true },
    ];
  }

  function addStoreItems(): MenuItem[] {
    const item = runItem(t("Add store"), t("one more server, empty at first"), () => (dialogs.joinStore = true));
    if (joinableStores(onScreen.hello, contributions.of("owners") !== undefined)) return [item];
    if (onScreen.lacks(Capability.ADD_STORES)) return [];
    const isFull = chosenRun.cluster.stores.length >= onScreen.storesMax;
    const refusal = refusalReason(addStore(), onScreen.can) || (isFull ? t("the cluster has as many stores as it can have") : "");
    return [{ ...item, run: undefined, action: addStore(), refusal }];
  }

  export function clusterItems(): MenuItem[] {
    const hasLoad = countAllClients(chosenRun.config?.workloads ?? []) > 0;
    const load = runItem(hasLoad ? t("Stop load") : t("Start load"), t("clients that keep sending commands"), () => setLoad(!hasLoad));
    const keys = runItem(t("Keys"), t("find, change and delete what is stored"), () => (dialogs.keyTable = true));
    const help = runItem(t("Commands"), t("all that you can type, with examples"), () => panels.showReference("commands"));
    return [
      ...faultItems(),
      ...addStoreItems(),
      ...(onScreen.can(Capability.WORKLOADS) ? [{ ...load, changesCluster: true }] : []),
      ...(onScreen.can(Capability.GET_KEYS) ? [keys] : []),
      ...(onScreen.lacks(Capability.READ) ? [] : [help]),
    ];
  }
</script>

<script lang="ts">
  import { choose } from "../../session/shell/controls.svelte";
  import MenuButton from "../../widgets/MenuButton.svelte";

  const isComparing = $derived(contributions.of("compared") !== undefined);
  // The other run begins as a copy of this one.
  $effect(() => {
    if (isComparing) lastLoad.other = lastLoad.own;
  });
</script>

{#if clusterItems().length > 0}<MenuButton label={t("Cluster")} showsLabel items={clusterItems} onchoose={choose} />{/if}
