<!-- The stage of another run, beside that of the session's own one. -->
<script lang="ts" module>
  export { comparison } from "./comparison.svelte";
  export { default as Difference } from "./Difference.svelte";
  export { default as RunChooser } from "./RunChooser.svelte";
</script>

<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { tick } from "svelte";
  import { t } from "../../../i18n";
  import type { Action } from "../../../model/actions/builders";
  import { listRegions } from "../../../model/state/regions";
  import type { RunChoice } from "../../session/activity";
  import { commands } from "../../session/commands";
  import { speedIndexDefault } from "../../session/playbackSpeeds";
  import { playback } from "../../session/playback";
  import { preferences } from "../../session/preferences.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import Stage from "../../pictures/stage/Stage.svelte";
  import { stepping } from "../../session/stepping.svelte";
  import type { MenuItem } from "../../widgets/menuItem";
  import { comparison } from "./comparison.svelte";

  const { onchoose }: { onchoose: (item: MenuItem, inRun: RunChoice) => void } = $props();

  const { cluster, eventLog } = $derived(comparison.state);
  const region = $derived(listRegions(cluster).find((r) => r.id === onScreen.regionId));
  const act = (action: Action) => void commands.act(action, "other");
  const inLesson = contributions.activity.guided;

  /** The focus must not vanish with the comparison's buttons. */
  async function keepFocus(): Promise<void> {
    await tick();
    if (document.activeElement === document.body) document.getElementById("branches-button")?.focus({ preventScroll: true });
  }
</script>

{#if comparison.open}
  <h2 class="first">{comparison.ownTitle}</h2>
  <section class="other" aria-label={t("The other run")}>
    <header>
      <h2>{comparison.title}</h2>
      {#if !inLesson}
        <button class="as-link" type="button" onclick={() => void comparison.continueWithOther().then(keepFocus)}>{t("Continue with this one")}</button>
        <button class="btn icon" type="button" aria-label={t("End the comparison")} title={t("End the comparison")} onclick={() => void comparison.close().then(keepFocus)}><X aria-hidden="true" /></button>
      {/if}
    </header>
    <div class="picture">
      <Stage
        {cluster}
        {eventLog}
        {region}
        regionId={onScreen.regionId}
        nowMicros={comparison.nowMicros}
        selection={sharedSelection.selected.kind === "store" ? sharedSelection.selected : { kind: "none" }}
        onselect={(selection) => selection.kind === "store" && sharedSelection.select(selection)}
        offersActions={!inLesson}
        hovered={["store", "link", "entry", "value"].includes(sharedSelection.hovered.kind) ? sharedSelection.hovered : { kind: "none" }}
        onmenu={(of) => (of.kind === "store" ? sharedSelection.select(of) : of.kind === "message" && !inLesson && playback.pause())}
        onhover={(selection) => selection.kind !== "message" && sharedSelection.hover(selection)}
        reducedMotion={preferences.reducedMotion}
        can={(capability) => !inLesson && onScreen.can(capability)}
        onaction={act}
        onchoose={(item) => onchoose(item, "other")}
        playing={onScreen.playing || stepping.isMoving}
        speedPpm={onScreen.playing ? onScreen.speedPpm : 0}
        isAsking={contributions.isAsking}
        isGuided={contributions.activity.guided}
        isFast={onScreen.speedIndex > speedIndexDefault && !stepping.isMoving}
        pointsAt={contributions.focus.pointsAt}
        named={contributions.focus.named}
        showsKeys={contributions.focus.panels?.has("keys")}
        showsDetails={false}
      />
    </div>
  </section>
{/if}

<style>
  .other {
    display: contents;
  }

  header,
  .first {
    display: flex;
    align-items: center;
    gap: 0.5rem;
    min-height: 2.7rem;
    padding: 0.15rem 0.5rem 0.15rem 1rem;
  }

  .first {
    grid-area: first-title;
  }

  header {
    grid-area: second-title;
    border-left: 1px solid var(--line);
  }

  h2 {
    flex: auto;
    margin: 0;
    color: var(--text);
  }

  /* Where the stage is narrow, the link wraps before the title does. */
  header .as-link {
    flex-shrink: 9;
    line-height: 1.1;
  }

  .picture {
    grid-area: second;
    position: relative;
    min-width: 0;
    min-height: 0;
    border-left: 1px solid var(--line);
  }

  @media (max-width: 860px) {
    header,
    .picture {
      border-left: 0;
    }
  }
</style>
