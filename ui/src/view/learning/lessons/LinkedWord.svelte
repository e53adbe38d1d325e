<!-- Words that name something in the picture that the page shows. -->
<script lang="ts">
  import type { ComponentProps } from "svelte";
  import { resolveEntry } from "../../../model/eventLog/resolveSelection";
  import { isSameSelection, noSelection } from "../../../model/navigation/selection";
  import Mention from "../../pictures/Mention.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";

  const words: Pick<ComponentProps<typeof Mention>, "text" | "thing" | "tabindex" | "neutral" | "plain"> = $props();
</script>

<Mention
  {...words}
  cluster={onScreen.cluster}
  regionId={onScreen.regionId}
  hidesCommits={contributions.focus.hidesCommits}
  hovered={sharedSelection.hovered.kind === "none" ? noSelection : resolveEntry(sharedSelection.hovered, onScreen.eventLog)}
  onhover={(what) => sharedSelection.hover(what)}
  onleave={(what) => isSameSelection(sharedSelection.hovered, what) && sharedSelection.hover(noSelection)}
/>
