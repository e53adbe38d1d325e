<!--
  The one place for notices. It takes its room from the panel, never from the stage. On a phone it
  lies over the sentence until the user goes on, and then folds into a button.
-->
<script lang="ts">
  import Bell from "@lucide/svelte/icons/bell";
  import ChevronDown from "@lucide/svelte/icons/chevron-down";
  import { t, tn } from "../../i18n";
  import { ignoresOldLeaders } from "../../model/decisions/append";
  import { shownViolation } from "../checks/shownViolation.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { panels } from "../session/panels.svelte";
  import { arrangement } from "../shell/arrangement.svelte";
  import { choose } from "../shell/controls.svelte";
  import NoticeList from "../shell/NoticeList.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";

  const { activity } = $derived(contributions);
  const isOwnCluster = $derived(!activity.card && !contributions.of("follows"));
  const hasOlderRun = $derived(onScreen.isOlderRevision && activity.ownsRun === true);
  const showsMap = $derived(arrangement.showsPanel && panels.tab === "regions");
  const hidesRegions = $derived(isOwnCluster && onScreen.regions.length > 1 && !showsMap);
  const showsChecks = $derived(contributions.shows("checks"));
  const mayIgnoreLeader = $derived(ignoresOldLeaders(onScreen.config) && !activity.guided && !contributions.of("beside"));

  let place: HTMLElement;
  /** The last element in it that had the focus. */
  let focused: Element | null = null;
  let count = $state(0);
  let isShown = $state(true);
  const isUnfolded = $derived(arrangement.hasSheets && panels.sheet === "notices");
  const isFolded = $derived(arrangement.form !== "columns" && !isUnfolded && !isShown);

  /** Each part decides for itself whether it has something to say. */
  function countNotices(list: HTMLElement): () => void {
    const recount = (): void => {
      count = list.childElementCount;
      if (list.childElementCount === 0 && panels.sheet === "notices") panels.showStage();
    };
    const observer = new MutationObserver((changes) => {
      const added = changes.flatMap(({ addedNodes }) => [...addedNodes]);
      const newest = added.find((node) => node instanceof HTMLElement);
      if (newest) {
        isShown = true;
        // Errors come first, and stay in view.
        const isBehindError = list.querySelector(":scope > [role=alert]") !== null;
        const end = newest.offsetTop + newest.offsetHeight - list.clientHeight;
        list.scrollTop = isBehindError ? 0 : Math.min(newest.offsetTop, end);
      }
      recount();
      // The focus must not vanish with a notice.
      if (focused && !focused.isConnected && document.activeElement === document.body) {
        const stage = document.querySelector<HTMLElement>("main [role=group][tabindex]");
        focused = null;
        (count > 0 ? place : stage)?.focus({ preventScroll: true });
      }
    });
    observer.observe(list, { childList: true });
    queueMicrotask(recount);
    return () => observer.disconnect();
  }

  function foldUnlessInside({ target }: Event): void {
    if (arrangement.hasSheets && !place.contains(target as Node)) isShown = false;
  }

  function unfold(): void {
    isShown = false;
    panels.sheet = "notices";
    place.focus();
  }
</script>

<svelte:window onclickcapture={foldUnlessInside} />

<section
  class="notices"
  class:unfolded={isUnfolded}
  class:folded={isFolded}
  aria-label={t("Notices")}
  tabindex="-1"
  bind:this={place}
  onfocusin={() => (focused = document.activeElement)}
>
  {#if arrangement.hasSheets && !isUnfolded && count > 0}
    <button class="quiet" type="button" aria-label={tn(count, "Show {count} notice", "Show {count} notices")} onclick={unfold}>
      <Bell aria-hidden="true" />{isFolded ? count : t("More")}
    </button>
  {:else if arrangement.form === "stacked"}
    <button class="quiet" type="button" aria-label={t("Notices")} aria-expanded={!isFolded} onclick={() => (isShown = !isShown)}>
      {#if isFolded}<Bell aria-hidden="true" />{count}{:else}<ChevronDown aria-hidden="true" />{/if}
    </button>
  {/if}
  <div class="list" {@attach countNotices}>
    <NoticeList tone="bad" />
    {#key activity}
      <LazyComponent wanted={hasOlderRun && isOwnCluster} load={() => import("../revision/CorrectedBugBar.svelte")}>
        {#snippet children(Bar)}{#key onScreen.runsBegun}<Bar />{/key}{/snippet}
      </LazyComponent>
      <LazyComponent
        stays
        wanted={showsChecks && shownViolation.violations.length > 0}
        load={() => import("../checks/ViolationBanner.svelte")}
      >
        {#snippet children(Banner)}{#if showsChecks}<Banner />{/if}{/snippet}
      </LazyComponent>
    {/key}
    {#each contributions.allWith("notice") as part (part)}<part.notice />{/each}
    <LazyComponent wanted={isOwnCluster && onScreen.seq > 0} load={() => import("../cluster/EmptyStoreHint.svelte")}>
      {#snippet children(EmptyStoreHint)}<EmptyStoreHint onchoose={choose} />{/snippet}
    </LazyComponent>
    <LazyComponent onlyWhenWanted wanted={mayIgnoreLeader} load={() => import("../rules/IgnoredLeaderNote.svelte")} />
    <LazyComponent wanted={hidesRegions} load={() => import("../stageArea/LeaderlessNotice.svelte")} />
    <NoticeList tone="info" />
  </div>
</section>

<style>
  section {
    display: flex;
    background: var(--raised);
    outline: none;
  }

  section:not(:has(.list > :global(*))) {
    display: none;
  }

  .list {
    position: relative;
    flex: 1;
    overflow: hidden auto;
    /* A shadow at the bottom says that there is more. The end of the list covers it. */
    background:
      linear-gradient(var(--raised), var(--raised)) bottom / 100% 0.8rem no-repeat local,
      linear-gradient(transparent, var(--line-strong)) bottom / 100% 0.8rem no-repeat;
  }

  button {
    flex-direction: column;
    width: 44px;
    padding: 0;
  }

  section:has(:global([role="alert"])) > button {
    color: var(--bad);
  }

  /* The button at the end of the sentence stays free. */
  :global(.sheets) > section:not(.unfolded) {
    margin-right: 5.4rem;
    font-size: 0.925rem;
    line-height: 1.15;

    .list > :global(*) {
      padding: 0.15rem 0;
      border: 0;
    }
  }

  .folded {
    justify-self: start;
  }

  :global(.stacked) > .folded {
    align-self: start;
  }

  .folded .list {
    display: none;
  }

  :global(.sheets:has(> .notices:not(.folded, .unfolded) > button) .sentence-bar > .sentence) {
    opacity: 0;
  }

  :global(.sheets:has(> .notices.folded > button) .sentence-bar) {
    padding-left: calc(44px + 0.4rem);
  }
</style>
