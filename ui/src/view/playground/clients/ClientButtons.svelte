<!-- Writing and reading without typing. -->
<script module lang="ts">
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";

  /** Reports whether the page has the form for commands. A lesson offers its own buttons. */
  export function sendsByForm(): boolean {
    return contributions.shows("commands") && !contributions.activity.guided && !onScreen.lacks(Capability.READ);
  }
</script>

<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { dialogs } from "../../session/dialogs.svelte";

  const disabled = $derived(!onScreen.can(Capability.READ));
</script>

{#if !onScreen.lacks(Capability.PROPOSE)}
  <button class="btn" type="button" title={t("Write a value")} aria-haspopup="dialog" {disabled} onclick={() => (dialogs.send = "put")}>
    {tc("a key", "Write")}
  </button>
{/if}
<button class="btn" type="button" title={t("Read a value")} aria-haspopup="dialog" {disabled} onclick={() => (dialogs.send = "get")}>
  {tc("a key", "Read")}
</button>
