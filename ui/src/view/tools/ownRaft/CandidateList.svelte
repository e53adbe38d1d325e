<!-- The known mistakes that fit what a test has seen. -->
<script lang="ts">
  import { fromTest, t } from "../../../i18n";
  import type { Candidate } from "../../../pb/ownraftpb/v1/ownraftpb_pb";

  const { candidates }: { candidates: readonly Candidate[] } = $props();
</script>

{#if candidates.length > 0}
  <h2>{t("Mistakes that would fit")}</h2>
  <ul aria-label={t("Mistakes that would fit")}>
    {#each candidates as { what, handler }, at (at)}
      <li>
        {fromTest(what)}
        {#if handler}<code class="muted" translate="no">{handler}</code>{/if}
      </li>
    {/each}
  </ul>
{/if}

<style>
  ul {
    margin-bottom: 0.7rem;
    padding-left: 1.1rem;
    list-style: disc;
  }

  li {
    margin: 0.25rem 0;
  }

  code {
    display: block;
    font: 0.925rem / 1.35 var(--mono);
  }
</style>
