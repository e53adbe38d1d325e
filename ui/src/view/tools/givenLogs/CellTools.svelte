<!-- Changes the entry or the server that is selected in the editor's table. -->
<script lang="ts">
  import Minus from "@lucide/svelte/icons/minus";
  import Plus from "@lucide/svelte/icons/plus";
  import { t } from "../../../i18n";
  import { indexAt, type Server } from "../../../model/givenLogs/analysis";

  interface Props {
    server: Server;
    /** 0: the server itself. */
    index: number;
    /** null: it is removed. */
    onchange: (server: Server | null) => void;
    /** Set if the entry is open. */
    onshow?: () => void;
  }
  const { server, index, onchange, onshow }: Props = $props();
  const term = $derived(server.log[index - 1]);
  const setTerm = (to: number): void => onchange({ ...server, log: server.log.with(index - 1, Math.max(1, to)) });
</script>

<div class="button-row" role="group" aria-label={t("Change the selection")}>
  {#if index === 0}
    <b translate="no">{server.name}</b>
    <label class="option">
      <input type="checkbox" checked={server.down} onchange={() => onchange({ ...server, down: !server.down })} />
      {t("Is down")}
    </label>
    <label class="option">
      <input
        type="checkbox"
        checked={server.unknown}
        onchange={() => onchange({ ...server, unknown: !server.unknown, log: [], commands: [] })}
      />
      {t("Its log is unknown")}
    </label>
    <button class="btn" type="button" onclick={() => onchange(null)}>{t("Remove server")}</button>
  {:else}
    <span>{t("Entry {index} of {server}, term {term}", { index: indexAt([server], index), server: server.name, term })}</span>
    <button class="btn icon" type="button" aria-label={t("Lower term")} title={t("Lower term")} onclick={() => setTerm(term - 1)}>
      <Minus aria-hidden="true" />
    </button>
    <button class="btn icon" type="button" aria-label={t("Higher term")} title={t("Higher term")} onclick={() => setTerm(term + 1)}>
      <Plus aria-hidden="true" />
    </button>
    <button
      class="btn"
      type="button"
      onclick={() => onchange({ ...server, log: server.log.slice(0, index - 1), commands: server.commands.slice(0, index - 1) })}
    >
      {t("Delete from here")}
    </button>
    {#if onshow}<button class="btn" type="button" onclick={onshow}>{t("Show me")}</button>{/if}
  {/if}
</div>

<style>
  .button-row {
    align-items: center;
    overflow-wrap: anywhere;
  }
</style>
