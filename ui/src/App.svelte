<!-- The page: its top bar, the panes of the activity, and its dialogs. -->
<script lang="ts">
  import { setContext } from "svelte";
  import ActivityCard from "./view/page/layout/ActivityCard.svelte";
  import NoticeArea from "./view/page/layout/NoticeArea.svelte";
  import PageDialogs from "./view/page/layout/PageDialogs.svelte";
  import { paneSizes } from "./view/page/layout/paneSizes.svelte";
  import "./view/page/layout/grid.css";
  import PresentLayout from "./view/page/layout/PresentLayout.svelte";
  import RunPanes from "./view/page/layout/RunPanes.svelte";
  import { announcer } from "./view/session/announcer.svelte";
  import { contributions } from "./view/session/contributions.svelte";
  import { onScreen } from "./view/session/onScreen.svelte";
  import { panels } from "./view/session/panels.svelte";
  import { arrangement } from "./view/session/shell/arrangement.svelte";
  import { ondrop, onkeydown, onpaste, reportMissingPart } from "./view/session/shell/controls.svelte";
  import CoreProgress from "./view/playground/stageArea/CoreProgress.svelte";
  import TopBar from "./view/page/topBar/TopBar.svelte";
  import LazyComponent, { loadingKey, type Loading } from "./view/widgets/LazyComponent.svelte";

  // While style sheets load, WebKit lays out new elements late, and then reports a ResizeObserver loop. So the first run comes first.
  const awaitsRun = $derived(contributions.activity.ownsRun === true && onScreen.seq === 0);
  setContext<Loading>(loadingKey, { mayPreload: () => onScreen.condition.kind === "running" && !awaitsRun, onfailure: reportMissingPart });

  const pageTitle = document.title;
  const { activity } = $derived(contributions);

  // On a small screen, a place begins at its top.
  $effect(() => void (activity && scrollTo(0, 0)));
</script>

<svelte:head><title>{activity.title && `${activity.title} – `}{pageTitle}</title></svelte:head>
<svelte:window {onkeydown} ondragover={(e) => e.dataTransfer?.types.includes("Files") && e.preventDefault()} {ondrop} {onpaste} />

<div
  class={["app", arrangement.layout, arrangement.form, { "wide-card": activity.card?.layout === "wide", "shares-stage": panels.sheet && !arrangement.isStageCovered }]}
  style:--side="{paneSizes.shown.side}vw"
  style:--logs="{paneSizes.shown.logs}dvh"
  style:--top-bar-height="{arrangement.topBarHeight}px"
  style:--playback-height="{arrangement.playbackHeight}px"
  style:--tabs-height="{arrangement.tabsHeight}px"
  style:--card-height="{arrangement.cardHeight}px"
>
  <TopBar hasPanel={arrangement.hasPanel} bind:height={arrangement.topBarHeight} isBare={!arrangement.hasTopBar}>
    <LazyComponent wanted load={() => import("./view/learning/classroom/ClassroomButton.svelte")} />
  </TopBar>
  <NoticeArea />
  {#if arrangement.layout === "present"}
    <PresentLayout />
  {:else if arrangement.layout === "listing"}
    <ActivityCard element="main" />
  {:else if arrangement.layout === "waiting"}
    <main><CoreProgress /></main>
  {:else}
    <ActivityCard />
    <!-- What these panes remember belongs to one activity. -->
    {#key activity}<RunPanes />{/key}
  {/if}
</div>

<div class="visually-hidden" aria-live="polite" role="status">{announcer.text}</div>

<PageDialogs />

<style>
  main {
    position: relative;
    flex: 1;
  }
</style>
