<!-- Fields under the paper's names, beside etcd's. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { PaperFields } from "../../../model/words/describe/paperFields";

  const { title, fields, difference }: PaperFields = $props();
</script>

<section aria-label={title}>
  <h2>{title}</h2>
  <table>
    <thead>
      <tr><th>{t("Paper")}</th><th translate="no">etcd</th><th>{t("Value")}</th></tr>
    </thead>
    <tbody>
      {#each fields as [paper, etcd, value] (paper + etcd)}
        <tr>
          <td class="nowrap" translate="no">{paper || "–"}</td>
          <td class="nowrap muted" translate="no">{etcd || "–"}</td>
          <td>{value}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if difference}<p class="muted">{difference}</p>{/if}
</section>

<style>
  p {
    margin: 0.3rem 0 0;
  }
</style>
