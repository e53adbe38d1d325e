<!-- Opens from Write, from Read, and from the client on the stage. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { CommandLimits } from "../../../model/command/parseCommand";
  import { dialogs } from "../../session/dialogs.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import SendForm from "./SendForm.svelte";

  interface Props {
    limits: CommandLimits;
    onsend: (line: string) => void;
  }
  const { limits, onsend }: Props = $props();

  function setOpen(isOpen: boolean): void {
    if (!isOpen) dialogs.send = null;
  }
</script>

<Dialog bind:open={() => dialogs.send !== null, setOpen} title={t("Send a command")}>
  {#if dialogs.send}<SendForm firstVerb={dialogs.send} {limits} {onsend} onclose={() => setOpen(false)} />{/if}
</Dialog>
