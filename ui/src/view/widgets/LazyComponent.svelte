<!-- Loads a component after the first paint, when the browser is idle or when it is first needed. Once shown, it stays. -->
<script lang="ts" generics="Part">
  import type { Component, Snippet } from "svelte";
  import { t } from "../../i18n";
  import { joinSentences } from "../../model/format";
  import { loadAdvice } from "../../source/staticSite";
  import { session } from "../session/session.svelte";
  import { whenIdle } from "./whenIdle";

  interface Props {
    wanted: boolean;
    load: () => Promise<{ default: Part }>;
    /** For a component that has properties. */
    children?: Snippet<[Part]>;
  }

  const { wanted, load, children }: Props = $props();
  let component = $state.raw<Part | null>(null);
  const Plain = $derived(component as Component | null);
  let loading = false;

  $effect(() => {
    if (!wanted || component || loading) return;
    loading = true;
    load()
      .then(
        (module) => (component = module.default),
        () => {
          const sentence = joinSentences([t("A part of the page could not be loaded."), loadAdvice()]);
          session.notice = { tone: "bad", sentence };
        },
      )
      .finally(() => (loading = false));
  });

  // Load it before it is needed, so that the page stays complete if its server goes away.
  $effect(() => {
    if (wanted || session.condition.kind !== "running") return;
    return whenIdle(() => void load().catch(() => {}));
  });
</script>

{#if component && children}{@render children(component)}{:else if Plain}<Plain />{/if}
