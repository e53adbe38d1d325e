<!-- Enlarges the logs or the panel. The upper one of them also resets all sizes. -->
<script lang="ts">
  import Maximize from "@lucide/svelte/icons/maximize-2";
  import Minimize from "@lucide/svelte/icons/minimize-2";
  import { t } from "../../../i18n";
  import { contributions } from "../../session/contributions.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { paneSizes, type Enlargeable } from "./paneSizes.svelte";

  const { pane, label }: { pane: Enlargeable; label: string } = $props();

  const isEnlarged = $derived(paneSizes.enlarged === pane);
  const isUpper = $derived(pane === "logs" || !contributions.shows("logs"));
  let enlargeButton = $state<HTMLElement>();

  function reset(): void {
    paneSizes.reset();
    enlargeButton?.focus();
  }
</script>

{#if arrangement.form === "columns" && (arrangement.showsPanel || paneSizes.isChanged)}
  {#if isUpper && paneSizes.isChanged}
    <button class="quiet" type="button" onclick={reset}>{t("Reset sizes")}</button>
  {/if}
  <button
    class="quiet"
    type="button"
    aria-label={label}
    aria-pressed={isEnlarged}
    title={isEnlarged ? t("Back to the previous size") : label}
    bind:this={enlargeButton}
    onclick={() => paneSizes.toggleEnlarged(pane)}
  >
    {#if isEnlarged}<Minimize aria-hidden="true" />{:else}<Maximize aria-hidden="true" />{/if}
  </button>
{/if}
