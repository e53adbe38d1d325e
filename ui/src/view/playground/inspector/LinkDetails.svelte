<!-- A link in the inspector: the state of both directions, and its messages in flight. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { linkActions } from "../../../model/command/menus";
  import { describeNetwork, describeRareSettings, formatPercent, isUndelayedLiveLink, storeName, linkLabel } from "../../../model/words/describe";
  import { formatDuration, joinFacts } from "../../../model/words/format";
  import { linkState, type LinkState } from "../../../model/state/linkState";
  import { type Network } from "../../../pb/sessionpb/v1/fault_pb";
  import { menuForChosenRuns } from "../../session/menuForChosenRuns";
  import { onScreen } from "../../session/onScreen.svelte";
  import type { MenuItem } from "../../widgets/menuItem";
  import PropertyList, { termRow, type Row } from "../../widgets/PropertyList.svelte";
  import { termName } from "../../widgets/termName";
  import OtherRunNote from "./OtherRunNote.svelte";
  import WhyLink from "./WhyLink.svelte";

  interface Props {
    a: number;
    b: number;
    onchoose: (item: MenuItem) => void;
  }

  const { a, b, onchoose }: Props = $props();
  const items = $derived(menuForChosenRuns((run) => linkActions(run, a, b, onScreen.can)));
  const config = $derived(onScreen.config ?? null);
  const directions = $derived([linkState(config, a, b), linkState(config, b, a)]);

  function stateRow({ from, to, cut, clogged }: LinkState): Row {
    const state = joinFacts([cut && termName("cut"), clogged && termName("clogged")]) || tc("a link", "open");
    return [linkLabel(from, to), state, undefined, cut === clogged ? undefined : cut ? "cut" : "clogged"];
  }

  function settingRows(network: Network): Row[] {
    if (isUndelayedLiveLink(network)) return [termRow("latency", describeNetwork(network))];
    return [
      termRow("latency", `${formatDuration(Number(network.latencyMicros))} ± ${formatDuration(Number(network.jitterMicros))}`),
      termRow("loss", formatPercent(network.lossPpm)),
      ...describeRareSettings(network).map((setting): Row => [tc("setting of a link", "other"), setting]),
    ];
  }

  function rows(link: LinkState): Row[] {
    const network = link.network ?? config?.network;
    const messagesInFlight = onScreen.cluster.messages.filter((m) => m.from === link.from && m.to === link.to).length;
    return [
      stateRow(link),
      [t("settings"), link.network ? t("only for this link") : tc("settings", "common")],
      ...(network ? settingRows(network) : []),
      termRow("in flight", messagesInFlight),
    ];
  }
</script>

{#snippet why()}{#if directions.some((d) => d.cut || d.clogged)}<WhyLink about={{ kind: "link", a, b }} />{/if}{/snippet}
{#snippet actions()}
  <div class="button-row">
    {#each items as item, at (at)}
      <button class="btn" type="button" disabled={item.refusal !== ""} title={item.refusal || item.detail} onclick={() => onchoose(item)}>{item.name}</button>
    {/each}
  </div>
  <OtherRunNote />
{/snippet}
<PropertyList title={t("Link {link}", { link: `${storeName(a)} – ${storeName(b)}` })} more={why} {actions} rows={rows(directions[0])} />
<PropertyList title={t("Opposite direction")} rows={rows(directions[1])} />

<style>
  .button-row {
    gap: 0.4rem;
    margin-bottom: 0.6rem;
  }
</style>
