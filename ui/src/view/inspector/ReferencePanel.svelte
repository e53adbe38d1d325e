<!-- The legend or the list of commands, next to the stage, so that both can be read while the cluster runs. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import Legend from "./Legend.svelte";
  import CommandHelp from "./CommandHelp.svelte";
  import { reference } from "../session/reference.svelte";

  interface Props {
    /** Gets the example that the user has clicked. */
    ontry: (line: string) => void;
  }
  const { ontry }: Props = $props();

  // The details of a new selection take its place.
  const selectedBefore = sharedSelection.selected;
  $effect(() => {
    if (sharedSelection.selected !== selectedBefore) reference.shown = "none";
  });

  const title = $derived(reference.shown === "legend" ? t("Symbols and terms") : t("Commands"));
</script>

<section aria-label={title}>
  <h2>{title}</h2>
  {#if reference.shown === "legend"}<Legend />{:else}<CommandHelp {ontry} />{/if}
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
