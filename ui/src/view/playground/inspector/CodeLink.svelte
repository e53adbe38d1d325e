<!-- Leads to the lines behind an event. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import type { RuleId } from "../../../model/decisions/ruleId";
  import { formatCount } from "../../../model/words/format";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";

  interface Props {
    seq: number;
    rule?: RuleId;
    isMoment?: boolean;
    class?: string;
  }

  const { seq, rule, isMoment, class: look = "quiet" }: Props = $props();
</script>

{#if panels.tabs.includes("code")}
  <button
    class={look}
    type="button"
    title={t("Show the lines behind event {number}", { number: formatCount(seq) })}
    onclick={() => void playback.showCode({ kind: "event", seq, rule, isMoment })}
  >
    {tc("source code", "Code")}
  </button>
{/if}
