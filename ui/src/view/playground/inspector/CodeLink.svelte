<!-- Leads to the lines behind an event. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import type { RuleId } from "../../../model/decisions/ruleId";
  import { formatCount } from "../../../model/words/format";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";

  interface Props {
    seq: number;
    rule?: RuleId;
    class?: string;
  }

  const { seq, rule, class: look = "quiet" }: Props = $props();

  async function show(): Promise<void> {
    const wish = { kind: "event", seq, rule } as const;
    const { signal } = onScreen;
    // The tab follows the run, so it would leave the event at once.
    if (onScreen.isSimulated) await playback.paused();
    if (!signal.aborted) panels.showCode(wish);
  }
</script>

{#if panels.tabs.includes("code")}
  <button class={look} type="button" title={t("Show the lines behind event {number}", { number: formatCount(seq) })} onclick={() => void show()}>
    {tc("source code", "Code")}
  </button>
{/if}
