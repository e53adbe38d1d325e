<!-- The legend or the list of commands, next to the stage, so that both can be read while the cluster runs. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { panels } from "../../session/panels.svelte";
  import Legend from "./Legend.svelte";
  import CommandHelp from "./CommandHelp.svelte";

  interface Props {
    /** Gets the example that the user has clicked. */
    ontry: (line: string) => void;
  }
  const { ontry }: Props = $props();

  const title = $derived(panels.reference === "legend" ? t("Symbols and terms") : t("Commands"));
</script>

<section aria-label={title}>
  <h2>{title}</h2>
  {#if panels.reference === "legend"}<Legend />{:else}<CommandHelp {ontry} />{/if}
</section>

<style>
  section {
    display: flex;
    flex-direction: column;
    gap: 0.8rem;
  }

  h2 {
    margin: 0;
  }
</style>
