<!-- The meaning of the bars' shapes. -->
<script lang="ts">
  import { t } from "../../../../i18n";

  /** Without a marked operation, the key of the mark would read like a verdict. */
  const { hasViolations }: { hasViolations: boolean } = $props();
</script>

<ul class="legend" aria-label={t("Legend")}>
  <li>
    <svg viewBox="0 0 22 12" aria-hidden="true"><rect class="ok soft" x="1" y="1" width="18" height="10" rx="2.5" /><rect class="ok" x="17" y="1" width="2.5" height="10" /></svg>{t("completed")}
  </li>
  <li>
    <svg viewBox="0 0 22 12" aria-hidden="true"><rect class="refused line" x="1" y="1" width="14" height="10" rx="2.5" /><path class="refused line" d="M12 3l6 6M12 9l6-6" /></svg>{t("failed")}
  </li>
  <li>
    <svg viewBox="0 0 22 12" aria-hidden="true"><rect class="unknown line dashed" x="1" y="1" width="14" height="10" rx="2.5" /><circle class="unknown line" cx="16" cy="6" r="3.2" /></svg>{t("unknown")}
  </li>
  <li>
    <svg viewBox="0 0 22 12" aria-hidden="true"><path class="open line" d="M19 1H2V11H19" /></svg>{t("pending")}
  </li>
  {#if hasViolations}
    <li>
      <svg viewBox="0 0 12 12" class="narrow" aria-hidden="true"><path class="flag" d="M1 2H11L6 10Z" /></svg>{t("not linearizable")}
    </li>
  {/if}
</ul>

<style>
  .legend {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 0.8rem;
    color: var(--muted);
    font-size: 0.925rem;
    white-space: nowrap;
  }

  li {
    display: flex;
    align-items: center;
    gap: 0.35rem;
  }

  svg {
    width: 1.7rem;
    height: 0.92rem;
  }

  .narrow {
    width: 0.92rem;
  }

  .ok {
    fill: var(--good);
  }

  .soft {
    fill-opacity: 0.3;
    stroke: var(--good);
  }

  .line {
    fill: none;
    stroke-width: 1.4;
  }

  .refused {
    stroke: var(--bad);
  }

  .unknown {
    stroke: var(--leader);
  }

  .dashed {
    stroke-dasharray: 3 2;
  }

  .open {
    stroke: var(--follower);
  }

  .flag {
    fill: var(--bad);
  }
</style>
