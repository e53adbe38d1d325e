<!-- The details of the selection, or else the legend or the list of commands. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { t } from "../../../i18n";
  import Inspector from "../../playground/inspector/Inspector.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { panels } from "../../session/panels.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { choose, controls } from "../../session/shell/controls.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import type { MenuItem } from "../../widgets/menuItem";

  const Details = $derived(contributions.activity.details);
  const hasSelection = $derived(!Details && sharedSelection.selected.kind !== "none");

  function act(item: MenuItem): void {
    // The action may remove or disable the button that has the focus.
    if (item.action && sharedSelection.selected.kind !== "store") document.getElementById("tab-content")?.focus({ preventScroll: true });
    panels.showStage();
    // In another run, the same number may be that of another message.
    choose(item, sharedSelection.selected.kind === "message" ? "this" : undefined);
  }

  function tryExample(line: string): void {
    panels.showStage();
    controls.commandPanel?.tryExample(line);
  }
</script>

{#if (panels.reference || hasSelection) && !arrangement.isStageCovered}
  <button class="btn icon compact" type="button" aria-label={t("Close details")} onclick={() => panels.closeDetails()}>
    <X aria-hidden="true" />
  </button>
{/if}
<LazyComponent wanted={panels.reference !== null} load={() => import("../../playground/inspector/ReferencePanel.svelte")}>
  {#snippet children(ReferencePanel)}<ReferencePanel ontry={tryExample} />{/snippet}
</LazyComponent>
{#if !panels.reference}
  {#if Details}<Details />{:else}<Inspector onchoose={act} />{/if}
{/if}

<style>
  button {
    position: sticky;
    z-index: 2;
    top: 0;
    float: right;
    margin-right: -0.6rem;
  }
</style>
