<!-- "Why?", at the end of a heading. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { Selection } from "../../../model/navigation/selection";
  import { panels } from "../../session/panels.svelte";

  interface Props {
    about: Selection;
  }

  const { about }: Props = $props();
</script>

<button class="as-link" type="button" onclick={() => panels.inspect(about, "why")}>{t("Why?")}</button>
