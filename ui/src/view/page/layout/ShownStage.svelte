<!-- The stage for the instant that the page shows. -->
<script lang="ts">
  import type { ComponentProps } from "svelte";
  import type { Action } from "../../../model/actions/builders";
  import type { Selection } from "../../../model/navigation/selection";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { violatingStores } from "../../playground/checks/shownViolation.svelte";
  import { sendsByForm } from "../../playground/clients/ClientButtons.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { extensions } from "../../session/extensions";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";
  import { speedIndexDefault } from "../../session/playbackSpeeds";
  import { preferences } from "../../session/preferences.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { stepping } from "../../session/stepping.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { choose, selectOnStage } from "../../session/shell/controls.svelte";
  import Stage from "../../pictures/stage/Stage.svelte";

  const { activity, focus } = $derived(contributions);
  const overlay = $derived(activity.overlay as ComponentProps<typeof Stage>["overlay"]);

  /** "Partition…" opens its tool on this stage, whichever runs are chosen. */
  function partition(action: Action, beganOnStage: boolean): void {
    void commands.act(action, beganOnStage ? "this" : undefined);
  }

  const canAct = $derived([Capability.CRASH_STORES, Capability.CHANGE_LINKS, Capability.CONTROL_MESSAGES].some(onScreen.can));
  /** In a step of a lesson that takes no commands, a click only selects. */
  const offersActions = $derived(canAct && contributions.shows("commands"));

  /** A panel that is open beside the stage follows the selection. A message is stopped, or it would arrive before the user has chosen. */
  function selectForMenu(of: Selection): void {
    if (of.kind === "message" && onScreen.playing && activity.ownsRun && !contributions.of("follows")) playback.pause();
    if (arrangement.form === "columns" && arrangement.showsPanel) selectOnStage(of);
    else sharedSelection.select(of);
  }
</script>

<Stage
  cluster={onScreen.cluster}
  regionId={onScreen.regionId}
  region={onScreen.region}
  eventLog={onScreen.eventLog}
  nowMicros={onScreen.nowMicros}
  selection={sharedSelection.selected}
  onselect={selectOnStage}
  onmenu={selectForMenu}
  {offersActions}
  pick={extensions.handler("pick")}
  hovered={sharedSelection.hovered}
  onhover={(s) => sharedSelection.hover(s)}
  violatingStores={contributions.shows("checks") ? violatingStores() : []}
  reducedMotion={preferences.reducedMotion}
  can={onScreen.can}
  bind:partitioning={dialogs.partition}
  onchoose={(item) => choose(item, "this")}
  onaction={partition}
  playing={onScreen.playing || stepping.isMoving}
  speedPpm={onScreen.playing ? onScreen.speedPpm : 0}
  isAsking={contributions.isAsking}
  isGuided={contributions.activity.guided}
  isFast={onScreen.speedIndex > speedIndexDefault && !stepping.isMoving}
  pointsAt={focus.pointsAt}
  named={focus.named}
  hidesCommits={focus.hidesCommits}
  notes={contributions.of("notes")}
  owners={contributions.of("owners")}
  awaitDevices={contributions.of("awaitDevices")}
  ownOperations={activity.operations}
  traffic={activity.traffic}
  stale={activity.stale}
  isSampled={activity.isSampled}
  trace={sharedSelection.trace}
  countsTicks={!onScreen.playing && !stepping.isMoving && !activity.guided}
  onclient={sendsByForm() ? () => (dialogs.send = onScreen.can(Capability.PROPOSE) ? "put" : "get") : undefined}
  showsKeys={focus.panels?.has("keys")}
  showsCommands={contributions.shows("commands")}
  showsDetails={contributions.shows("details")}
  hasChangesInTitle={arrangement.hasSheets && !contributions.of("beside")}
  isBare={onScreen.isInferred}
  {overlay}
  onopen={onScreen.isInferred ? undefined : (storeId) => (sharedSelection.opened = storeId)}
  ondetails={contributions.shows("details") ? (of) => panels.inspect(of) : undefined}
  onwhy={(about) => panels.inspect(about, "why")}
/>
