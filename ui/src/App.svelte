<!-- The page: its bars, the layout of the activity, and its dialogs. -->
<script lang="ts">
  import { setContext, type Component } from "svelte";
  import { arrangement, type LayoutName } from "./view/layout/arrangement.svelte";
  import LessonLayout from "./view/layout/LessonLayout.svelte";
  import ListingLayout from "./view/layout/ListingLayout.svelte";
  import OpeningLayout from "./view/layout/OpeningLayout.svelte";
  import PageBars from "./view/layout/PageBars.svelte";
  import PageDialogs from "./view/layout/PageDialogs.svelte";
  import PlaygroundLayout from "./view/layout/PlaygroundLayout.svelte";
  import PresentLayout from "./view/layout/PresentLayout.svelte";
  import { address } from "./view/navigation/address";
  import { announcer } from "./view/session/announcer.svelte";
  import { contributions } from "./view/session/contributions.svelte";
  import { onScreen } from "./view/session/onScreen.svelte";
  import { ondrop, onkeydown, onpaste, reportMissingPart } from "./view/shell/controls.svelte";
  import { loadingKey, type Loading } from "./view/widgets/LazyComponent.svelte";

  // While style sheets load, WebKit lays out new elements late, and then reports a ResizeObserver loop. So the first run comes first.
  const awaitsRun = $derived(contributions.activity.ownsRun === true && onScreen.seq === 0);
  setContext<Loading>(loadingKey, { mayPreload: () => onScreen.condition.kind === "running" && !awaitsRun, onfailure: reportMissingPart });

  const layouts: Record<LayoutName, Component> = {
    playground: PlaygroundLayout,
    lesson: LessonLayout,
    opening: OpeningLayout,
    listing: ListingLayout,
    present: PresentLayout,
  };
  const Layout = $derived(layouts[arrangement.layout]);
  const pageTitle = document.title;
  const { activity } = $derived(contributions);

  // On a small screen, a place begins at its top.
  $effect(() => void (activity && scrollTo(0, 0)));

  // On a small screen, scroll what was tapped out from behind the details.
  let tapped: EventTarget | null = null;
  $effect(() => {
    if (arrangement.areDetailsOpen && tapped instanceof Element) tapped.closest("button, [tabindex]")?.scrollIntoView({ block: "nearest" });
  });
</script>

<svelte:head><title>{activity.title && `${activity.title} – `}{pageTitle}</title></svelte:head>
<svelte:window {onkeydown} onclickcapture={(event) => (tapped = event.target)} ondragover={(e) => e.dataTransfer?.types.includes("Files") && e.preventDefault()} {ondrop} {onpaste} />

<div class="app {arrangement.layout}" class:embedded={address.embedded} style:--playback-height="{arrangement.playbackHeight}px">
  <PageBars />
  <Layout />
</div>

<div class="visually-hidden" aria-live="polite" role="status">{announcer.text}</div>

<PageDialogs />

<style>
  /* The page fills the window. It only scrolls if the stage would otherwise be too small. Each layout has its own grid. */
  .app {
    display: grid;
    min-height: 100dvh;
    overflow: clip;
  }

  /* One column that scrolls. The playback controls stay in reach, and details open above them, next to whatever was tapped. */
  @media (max-width: 860px) {
    .app {
      display: flex;
      flex-direction: column;
      overflow: visible;
      --sheet-height: 32dvh;
      --covered-height: calc(var(--playback-height) + 0.5rem);
    }

    .app:has(:global(.details.open)) {
      --covered-height: calc(var(--playback-height) + var(--sheet-height) + 0.5rem);
    }

    /* What has the focus or was tapped is never behind them. */
    :global(:where(.stage, .charts, .cluster, .events) :is(button, input, select, [tabindex])) {
      scroll-margin-bottom: var(--covered-height);
    }
  }

  /* In a low window, the playback controls scroll with the page. */
  @media (max-width: 860px) and (max-height: 520px) {
    .app {
      --covered-height: 0.5rem;
    }
  }
</style>
