<!-- The tab Code, while its source is being loaded and afterwards. -->
<script lang="ts">
  import { sayError, t } from "../../../i18n";
  import type { Sources } from "../../../model/code/sources";
  import { compileTracer, loadSources } from "../../../source/code/codeFiles";
  import { onScreen } from "../../session/onScreen.svelte";

  // All three downloads run at the same time. The reader reports a failure of the instrumented build.
  const load = (): Promise<[Sources, typeof import("./CodeReader.svelte")]> => Promise.all([loadSources(), import("./CodeReader.svelte")]);
  if (onScreen.isSimulated) compileTracer().catch(() => {});
  let loading = $state.raw(load());
</script>

{#await loading}
  <p class="muted" role="status">{t("Loading the source…")}</p>
{:then [sources, { default: CodeReader }]}
  <CodeReader {sources} />
{:catch error}
  <p role="alert">
    {t("The source could not be loaded: {reason}.", { reason: error instanceof TypeError ? t("the connection failed") : sayError(error) })}
    <button class="as-link" type="button" onclick={() => (loading = load())}>{t("Try again")}</button>
  </p>
{/await}
