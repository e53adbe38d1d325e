<!-- How much a test without a violation proves. What limits that comes first. -->
<script lang="ts">
  import { fromTest, t } from "../../../i18n";
  import { toSentence } from "../../../model/words/format";
  import type { Report } from "../../../pb/ownraftpb/v1/ownraftpb_pb";

  const { report }: { report: Report } = $props();
  const reasons = $derived([...new Set(report.unchecked.map(({ reason }) => reason))]);
  const uncheckedFor = (reason: string): string[] => report.unchecked.flatMap((of) => (of.reason === reason && of.rule?.statement) || []);
  const unchecked = $derived(reasons.map((reason) => ({ reason, items: uncheckedFor(reason) })));
</script>

{#snippet list(title: string, open: boolean, groups: { items: readonly string[]; reason?: string }[])}
  {const count = $derived(groups.flatMap(({ items }) => items).length)}
  {#if count > 0}
    <!-- Each of a lab's tests is meant to cover only a part. -->
    <details open={open && !report.lab}>
      <summary><b>{title}</b> <span class="muted">{count}</span></summary>
      {#each groups as { items, reason }, group (group)}
        {#if reason}<p>{toSentence(fromTest(reason))}</p>{/if}
        <ul aria-label={title} class={{ muted: reason }}>
          {#each items as item, at (at)}<li>{fromTest(item)}</li>{/each}
        </ul>
      {/each}
    </details>
  {/if}
{/snippet}

{@render list(t("Rules that were not checked"), true, unchecked)}
{@render list(t("Situations that never arose"), true, [{ items: report.neverArose }])}
{@render list(t("Situations that arose"), false, [{ items: report.arose }])}
{@render list(t("Rules that were checked"), true, [{ items: report.checked.map(({ statement }) => statement) }])}

<style>
  summary {
    padding: 0.35rem 0;
    cursor: pointer;
  }

  ul {
    padding-left: 1.1rem;
    list-style: disc;
  }

  li {
    margin: 0.25rem 0;
  }
</style>
