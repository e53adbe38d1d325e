<!-- The active faults, and the settings of the network and the disks. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { dialogs } from "../session/dialogs.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import FaultsPanel from "./FaultsPanel.svelte";
  import NetworkPanel from "./NetworkPanel.svelte";
</script>

<div class="column">
  <section aria-label={t("Faults")}>
    <h2>
      {t("Faults")}
      {#if !onScreen.lacks(Capability.CHECK_RECOVERY)}
        <button
          class="as-link"
          type="button"
          disabled={!onScreen.can(Capability.CHECK_RECOVERY)}
          title={t("Checks, in a copy of the run, whether every region becomes available again, and what has to be repaired")}
          onclick={() => (dialogs.recovery = true)}
        >
          {t("Will it recover?")}
        </button>
      {/if}
    </h2>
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
  h2 {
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
