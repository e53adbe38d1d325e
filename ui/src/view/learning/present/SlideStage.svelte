<!-- The stage on a slide, for the page's run or for one that it is compared with. -->
<script lang="ts">
  import type { Action } from "../../../model/actions/builders";
  import { listRegions } from "../../../model/state/regions";
  import { noSelection } from "../../../model/navigation/selection";
  import type { Cluster } from "../../../model/state/state";
  import { violatingStores } from "../../playground/checks/shownViolation.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { extensions } from "../../session/extensions";
  import { onScreen } from "../../session/onScreen.svelte";
  import { speedIndexDefault } from "../../session/playbackSpeeds";
  import { preferences } from "../../session/preferences.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import Stage from "../../pictures/stage/Stage.svelte";
  import type { MenuItem } from "../../widgets/menuItem";
  import { storeMenu } from "./slideActions";

  /** isMoving: the picture is on its way to a moment, and only pauses between the legs of that. */
  const { other, isMoving, onaction }: { other?: Cluster; isMoving: boolean; onaction: (action: Action) => void } = $props();

  const { focus } = $derived(contributions);
  /** The titles of two runs say how they differ. */
  const hasChangesInTitle = $derived.by(() => {
    const compared = contributions.of("compared");
    return compared !== undefined && String(compared.cluster.config?.bugs) !== String(onScreen.config?.bugs);
  });
  const onSlide = {
    menuOf: (storeId: number): MenuItem[] => (other ? [] : storeMenu(storeId)),
  };
</script>

<Stage
  cluster={other ?? onScreen.cluster}
  regionId={onScreen.regionId}
  region={other ? listRegions(other).find(({ id }) => id === onScreen.regionId) : onScreen.region}
  nowMicros={onScreen.nowMicros}
  selection={noSelection}
  onselect={() => {}}
  hovered={sharedSelection.hovered}
  onhover={(hovered) => sharedSelection.hover(hovered)}
  violatingStores={!other && contributions.shows("checks") ? violatingStores() : []}
  reducedMotion={preferences.reducedMotion}
  can={onScreen.can}
  bind:partitioning={() => !other && dialogs.partition, (on) => (dialogs.partition = on)}
  onchoose={({ action, run }: MenuItem) => (action ? onaction(action) : run?.())}
  {onaction}
  playing={onScreen.playing || isMoving}
  speedPpm={onScreen.playing ? onScreen.speedPpm : 0}
  eventLog={other ? contributions.of("compared")?.eventLog : onScreen.eventLog}
  isAsking={contributions.isAsking}
  isGuided={contributions.activity.guided}
  isFast={onScreen.speedIndex > speedIndexDefault && !isMoving}
  pointsAt={focus.pointsAt}
  named={focus.named}
  owners={contributions.of("owners")}
  ownOperations={contributions.activity.operations}
  traffic={contributions.activity.traffic}
  stale={contributions.activity.stale}
  isSampled={contributions.activity.isSampled}
  showsKeys={focus.panels?.has("keys")}
  showsCommands={false}
  showsDetails={false}
  isBare={!contributions.activity.guided}
  {hasChangesInTitle}
  {onSlide}
  pick={extensions.handler("pick")}
/>
