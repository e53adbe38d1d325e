<!-- Which tooltip the stage shows, and when: that of what its own pointer or focus is on, or else that of a selected message. -->
<script lang="ts">
  import type { ComponentProps } from "svelte";
  import { isSameSelection, noSelection, type Selection } from "../../../../model/navigation/selection";
  import Tooltip from "./Tooltip.svelte";
  import { tooltipContent, type TooltipContext } from "./tooltipContent";

  interface Props extends Omit<ComponentProps<typeof Tooltip>, "content"> {
    pointed: Selection;
    selection: Selection;
    context: TooltipContext;
  }
  const { pointed, selection, context, ...placement }: Props = $props();

  /** The pointer crosses stores and links on its way to other things. */
  const delayMillis = 450;
  const isDelayed = ({ kind }: Selection): boolean => kind === "store" || kind === "link";
  let hasSettled = $state(false);
  $effect(() => {
    hasSettled = false;
    if (!isDelayed(pointed)) return;
    const timer = setTimeout(() => (hasSettled = true), delayMillis);
    return () => clearTimeout(timer);
  });

  const subject = $derived.by(() => {
    if (pointed.kind === "none") return selection.kind === "message" ? selection : noSelection;
    // The inspector already shows the details of a selected store or link.
    return isDelayed(pointed) && (!hasSettled || isSameSelection(pointed, selection)) ? noSelection : pointed;
  });
  const content = $derived(subject.kind === "none" ? null : tooltipContent(subject, context));
</script>

{#if content}
  {#key content.key}<Tooltip {content} {...placement} />{/key}
{/if}
