<script lang="ts">
  import { t } from "../../../i18n";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
</script>

{#if !onScreen.lacks(Capability.CHECK_RECOVERY)}
  <button
    class="quiet"
    type="button"
    disabled={!onScreen.can(Capability.CHECK_RECOVERY)}
    title={t("Checks, in a copy of the run, whether every region becomes available again, and what has to be repaired")}
    onclick={() => (dialogs.recovery = true)}
  >
    {t("Will it recover?")}
  </button>
{/if}
