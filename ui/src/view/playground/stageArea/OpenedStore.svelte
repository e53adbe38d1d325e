<!-- The store that the user has opened, in the place of the stage. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { partDescriptions, type PartName } from "../../../model/inside/parts";
  import InsideStore from "../../pictures/inside/InsideStore.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";
  import { preferences } from "../../session/preferences.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { insideAt } from "./insideAt";

  const { presenting = false }: { presenting?: boolean } = $props();

  // If a store is selected, it is the open one.
  $effect(() => {
    const id = sharedSelection.opened;
    untrack(() => id > 0 && sharedSelection.selected.kind === "store" && sharedSelection.select({ kind: "store", id }));
  });
  $effect(() => {
    const { selected } = sharedSelection;
    if (selected.kind === "store") sharedSelection.opened = selected.id;
  });
  // A partition is drawn on the stage.
  $effect(() => void (dialogs.partition && (sharedSelection.opened = 0)));

  function showCode(part: PartName): void {
    const wish = { kind: "functions", names: partDescriptions[part].here, storeId: sharedSelection.opened } as const;
    void playback.showCode(wish);
  }
</script>

<InsideStore
  cluster={onScreen.cluster}
  storeId={sharedSelection.opened}
  regionId={onScreen.regionId}
  {insideAt}
  {presenting}
  nowMicros={onScreen.nowMicros}
  reducedMotion={preferences.reducedMotion}
  pointsAt={contributions.focus.pointsAt}
  takesFocus={!contributions.activity.guided}
  hovered={sharedSelection.hovered}
  onhover={(selection) => sharedSelection.hover(selection)}
  oncode={panels.tabs.includes("code") ? showCode : undefined}
  onopen={(storeId) => (sharedSelection.opened = storeId)}
/>
