<!-- The top bar, and the bars below it. They stay when the layout changes, and so does the focus in them. -->
<script lang="ts">
  import { shownViolation } from "../checks/shownViolation.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import NoticeBar from "../shell/NoticeBar.svelte";
  import TopBar from "../topBar/TopBar.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";

  const { activity } = $derived(contributions);
  const hasOwnOlderRun = $derived(onScreen.isOlderRevision && activity.ownsRun === true && !contributions.of("follows"));
  const hasViolations = $derived(shownViolation.violations.length > 0 && contributions.shows("checks"));
</script>

<div class="bar">
  <TopBar>
    <LazyComponent wanted load={() => import("../classroom/ClassroomButton.svelte")} />
  </TopBar>
  {#each contributions.withBars as part (part)}<part.bar />{/each}
  <NoticeBar />
  {#key activity}
    <LazyComponent wanted={hasOwnOlderRun} load={() => import("../revision/CorrectedBugBar.svelte")}>
      {#snippet children(CorrectedBugBar)}{#key onScreen.runsBegun}<CorrectedBugBar />{/key}{/snippet}
    </LazyComponent>
    <LazyComponent stays wanted={hasViolations} load={() => import("../checks/ViolationBanner.svelte")}>
      {#snippet children(ViolationBanner)}{#if contributions.shows("checks")}<ViolationBanner />{/if}{/snippet}
    </LazyComponent>
  {/key}
</div>

<style>
  .bar {
    grid-area: bar;
    min-width: 0;
  }

  :global(:is(.opening, .embedded)) > .bar > :global(header) {
    display: none;
  }

  @media (max-width: 860px) {
    .bar > :global(header) {
      flex-wrap: wrap;
    }
  }
</style>
