<!-- The active faults, and the settings of the network and the disks. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import RecoveryButton from "../checks/RecoveryButton.svelte";
  import RandomFaultsSwitch from "./RandomFaultsSwitch.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import FaultsPanel from "./FaultsPanel.svelte";
  import NetworkPanel from "./NetworkPanel.svelte";
</script>

<div class="column">
  <section aria-label={t("Faults")}>
    <div class="head">
      <h2>{t("Faults")}</h2>
      <RecoveryButton />
    </div>
    {#if contributions.offersSearch}<RandomFaultsSwitch />{/if}
    <div class="faults"><FaultsPanel /></div>
  </section>
  {#if !onScreen.lacks(Capability.SLOW_LINKS)}
    <section aria-label={t("Network and disks")}>
      <h2>{t("Network and disks")}</h2>
      <NetworkPanel />
    </section>
  {/if}
</div>

<style>
  .head {
    display: flex;
    align-items: baseline;
    justify-content: space-between;
  }

  /* Its height is fixed, so that the sliders stay where they are when a fault appears. */
  .faults {
    height: max(6.3rem, 50dvh - 20rem);
    overflow: hidden auto;
  }
</style>
