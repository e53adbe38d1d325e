<!-- The few controls of a slide. -->
<script lang="ts">
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";
  import X from "@lucide/svelte/icons/x";
  import { t, tc } from "../../../i18n";
  import type { Action } from "../../../model/actions/builders";
  import { formatAge } from "../../../model/words/format";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { learn } from "../lessons/learn.svelte";
  import { liveConnection } from "../../live/connection/liveConnection.svelte";
  import { presenting } from "../../session/navigation/presenting.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { extensions } from "../../session/extensions";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import MenuButton from "../../widgets/MenuButton.svelte";
  import { fitFont } from "./fitFont";
  import { isLive } from "../../session/step/journey.svelte";
  import { repairAction, writeItem } from "./slideActions";

  interface Props {
    /** The run plays, and not only to the next moment. */
    isPlaying: boolean;
    onaction: (action: Action) => void;
    onplay: () => void;
    onback: () => void;
    onforward: () => void;
  }
  const { isPlaying, onaction, onplay, onback, onforward }: Props = $props();

  const { ownsRun, guided } = $derived(contributions.activity);
  const Status = $derived(contributions.of("slideStatus"));
  const repair = $derived(repairAction());
  /** The stage waits for an answer, or is not on the slide. */
  const isStill = $derived(Boolean(contributions.of("slideQuestion") ?? learn.step?.question ?? learn.step?.isSlide));
  const offered = $derived(learn.offered.map((name) => ({ name, detail: "", refusal: "", action: null })));
</script>

{#snippet button(label: string, onclick: () => unknown)}<button class="btn" type="button" {onclick}>{label}</button>{/snippet}

<footer class={{ covered: dialogs.partition }}>
  <button
    class="btn icon"
    type="button"
    aria-label={t("Leave Present")}
    title="{t('Leave Present')} (Esc)"
    onclick={() => presenting.leave()}
  >
    <X aria-hidden="true" />
  </button>
  {#if learn.step?.task && learn.lost}
    {@render button(t("Start the task again"), () => learn.player?.returnToLesson())}
  {:else if !isStill}
    {#if ownsRun}{@render button(t("Scenes"), () => (dialogs.scenes = !extensions.isHeld()))}{/if}
    {#if onScreen.can(Capability.PROPOSE)}{@render button(tc("verb", "Write"), () => onaction(writeItem().action!))}{/if}
    {#if sharedSelection.opened > 0}
      {@render button(t("All stores"), () => (sharedSelection.opened = 0))}
    {:else if onScreen.can(Capability.CHANGE_LINKS)}
      {@render button(repair ? t("Repair") : t("Partition…"), () => (repair ? onaction(repair) : (dialogs.partition = true)))}
    {/if}
  {/if}
  {#if !isStill && !onScreen.isInferred}
    <button class="btn" type="button" aria-pressed={presenting.showsRule} onclick={() => (presenting.showsRule = !presenting.showsRule)}>
      {t("Rule")}
    </button>
  {/if}
  {#if offered.length > 0}<MenuButton label={t("Commands")} items={() => offered} onchoose={({ name }) => void learn.run(name)} />{/if}
  <div class="status" {@attach fitFont(0.93)}>
    <Status />
    {#if isLive() && liveConnection.position.byHand}<span>
        {t("{delay} behind", { delay: formatAge(liveConnection.position.behindMicros) })}
      </span>{/if}
    {#if onScreen.regions.length > 1 && sharedSelection.opened === 0}<span>{t("region {region}", { region: onScreen.regionId })}</span>{/if}
    {#if learn.isFromStranger}<span>{t("from a link")}</span>{/if}
    {#if learn.player}<span>{learn.player.stepIndex + 1} / {learn.player.lesson.steps.length}</span>{/if}
  </div>
  {#if !isStill && (!guided || learn.step?.task || learn.player?.wandered)}
    <button class="btn icon" type="button" aria-label={isPlaying ? t("Pause") : t("Play")} onclick={onplay}>
      {#if isPlaying}<Pause aria-hidden="true" />{:else}<Play aria-hidden="true" />{/if}
    </button>
  {/if}
  {@render button(tc("previous step of a lesson", "Back"), onback)}
  <button class="btn primary" type="button" onclick={onforward}>{t("Forward")}</button>
</footer>

<style>
  footer {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: end;
    gap: 0.3rem;
    font-size: 0.93rem;
  }

  /* The partition tool takes its place. */
  .covered {
    height: 4.3rem;
    visibility: hidden;
  }

  footer :global(.btn) {
    min-height: 2rem;
    padding: 0.1rem 0.6rem;
  }

  footer :global(.btn:not(.primary, :hover, [aria-pressed="true"])) {
    background: none;
    color: var(--muted);
  }

  .status {
    display: flex;
    flex: 1 0 4rem;
    flex-wrap: wrap;
    place-content: safe center;
    align-items: center;
    gap: 0 0.7rem;
    height: 2.4rem;
    contain: size;
    color: var(--muted);
    line-height: 1.25;
    white-space: nowrap;
  }
</style>
