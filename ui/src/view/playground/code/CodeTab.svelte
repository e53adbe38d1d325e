<!-- The tab Code, while its source is being loaded and afterwards. -->
<script lang="ts">
  import { sayError, t } from "../../../i18n";
  import { compileTracer, loadSources } from "../../../source/code/codeFiles";
  import { onScreen } from "../../session/onScreen.svelte";
  import CodeReader from "./CodeReader.svelte";

  let sources = $state.raw(loadSources());
  // Both downloads run at the same time. The reader reports a failure of this one.
  if (onScreen.isSimulated) compileTracer().catch(() => {});
</script>

{#await sources}
  <p class="muted" role="status">{t("Loading the source…")}</p>
{:then loaded}
  <CodeReader sources={loaded} />
{:catch error}
  <p role="alert">
    {t("The source could not be loaded: {reason}.", { reason: error instanceof TypeError ? t("the connection failed") : sayError(error) })}
    <button class="as-link" type="button" onclick={() => (sources = loadSources())}>{t("Try again")}</button>
  </p>
{/await}
