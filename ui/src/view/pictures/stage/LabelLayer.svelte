<!-- The labels of the stores and of the last step. Those of the messages in flight are the messages themselves. -->
<script lang="ts">
  import type { Selection } from "../../../model/navigation/selection";
  import { isChip } from "../../../model/words/labels/label";
  import { pointing } from "../../widgets/pointing";
  import LabelFigure from "./labels/LabelFigure.svelte";
  import type { PlacedLabel } from "./labels/placeLabels";
  import { pointOnCurve } from "./layout/geometry";
  import type { StageFocus } from "./layout/stageFocus";
  import type { StageLabels } from "./stageLabels";

  interface Props {
    labels: StageLabels;
    /** The last step in words. */
    description: string;
    regionId: number;
    focus: StageFocus;
    hovered: Selection;
    onpoint: (what: Selection, inside: boolean) => void;
    /** Without this, the last step's message has no details. */
    onselect?: (what: Selection) => void;
  }
  const { labels, description, regionId, focus, hovered, onpoint, onselect }: Props = $props();

  const arrow = $derived(labels.arrows.find(({ kind }) => kind === "last"));
  const placeOf = ({ box }: PlacedLabel): string => `translate(${box.x.toFixed(1)} ${box.y.toFixed(1)})`;
  const pointsAt = (what: Selection): ReturnType<typeof pointing> => pointing((inside) => onpoint(what, inside));
</script>

{#each labels.ofStores as placed (placed.key)}
  {const { storeId, colour, look } = $derived(placed.content)}
  {const index = $derived(placed.set.label.flat().find(isChip)?.last)}
  <g
    class={{ dimmed: focus.dimsStore(storeId), reacts: index !== undefined }}
    style:--tint="var(--{colour})"
    transform={placeOf(placed)}
    data-label-of={storeId}
    aria-hidden="true"
    {@attach index !== undefined && pointsAt({ kind: "entry", storeId: 0, regionId, index })}
  >
    <LabelFigure set={placed.set} align={look === "effect" ? "start" : placed.align} {hovered} />
  </g>
{/each}
{#each labels.ofQueues as placed, at (at)}
  <g style:--tint="var(--muted)" transform={placeOf(placed)}><LabelFigure set={placed.set} /></g>
{/each}
{#if description}
  <g role="img" aria-label={description}>
    {#if labels.step}
      <!-- The keyboard reaches the same details through the list of events. -->
      <g
        class={{ dimmed: arrow && focus.dimsMessage(arrow.message.id), reacts: arrow, opens: arrow && onselect }}
        role="presentation"
        onclick={() => arrow && onselect?.({ kind: "message", id: arrow.message.id })}
        style:--tint="var(--{arrow?.colour ?? 'focus'})"
        transform={placeOf(labels.step)}
        {@attach arrow && pointsAt({ kind: "message", id: arrow.message.id })}
      >
        <LabelFigure set={labels.step.set} degrees={arrow && pointOnCurve(arrow.curve, 0.5).degrees} {hovered} />
      </g>
    {/if}
  </g>
{/if}

<style>
  .reacts {
    pointer-events: auto;
    cursor: default;
  }

  .opens {
    cursor: pointer;
  }
</style>
