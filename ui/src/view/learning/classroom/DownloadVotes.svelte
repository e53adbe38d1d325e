<!-- Gives the teacher the votes on all questions as a table. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { download } from "../../widgets/download";
  import { classroom } from "./classroom.svelte";

  const answerMillisMax = 15_000;
  let failed = $state(false);

  async function save(): Promise<void> {
    const { code, secret } = classroom;
    const options = { headers: { Authorization: `Bearer ${secret}` }, signal: AbortSignal.timeout(answerMillisMax) };
    const response = await fetch(`./api/classroom/votes/${code}`, options).catch(() => null);
    // A proxy's login page may answer instead.
    const table = response?.headers.get("Content-Type")?.startsWith("text/csv") ? await response.blob().catch(() => null) : null;
    failed = !table;
    if (table) download(table, "text/csv", `raftplay-votes-${code}.csv`);
  }
</script>

<div><button class="btn" type="button" onclick={save}>{t("Download the votes")}</button></div>
{#if failed}<p class="bad" role="alert">{t("The votes have not arrived. They are kept until the class ends: try again.")}</p>{/if}
