<!--
  The one place for notices. It takes its room from the panel, never from the stage. On a phone it
  is in the row of replies until the user goes on, and then folds into a bell.
-->
<script lang="ts">
  import Bell from "@lucide/svelte/icons/bell";
  import ChevronDown from "@lucide/svelte/icons/chevron-down";
  import { tick } from "svelte";
  import { t, tn } from "../../../i18n";
  import { ignoresOldLeaders } from "../../../model/decisions/append";
  import { shownViolation } from "../../playground/checks/shownViolation.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { choose } from "../../session/shell/controls.svelte";
  import { noticeRoom } from "../../session/shell/noticeRoom.svelte";
  import NoticeList from "../../session/shell/NoticeList.svelte";
  import { hasUnsavedWork } from "../../session/workState";
  import LazyComponent from "../../widgets/LazyComponent.svelte";

  const { activity } = $derived(contributions);
  const isOwnCluster = $derived(!activity.card && !contributions.of("follows"));
  const showsMap = $derived(arrangement.showsPanel && panels.tab === "regions");
  const hidesRegions = $derived(isOwnCluster && onScreen.regions.length > 1 && !showsMap);
  const showsChecks = $derived(contributions.shows("checks"));
  const mayIgnoreLeader = $derived(ignoresOldLeaders(onScreen.config) && !activity.guided && !contributions.of("beside"));

  const { count, size } = $derived(noticeRoom);

  let area: HTMLElement;
  /** The last element in it that had the focus. */
  let focused: Element | null = null;

  let revealed: HTMLElement | undefined;

  /** Each part decides for itself whether it has something to say, so only the document knows. */
  function watchNotices(list: HTMLElement): () => void {
    const observer = new MutationObserver((changes) => {
      const added = changes.flatMap(({ addedNodes }) => [...addedNodes]);
      recount(list);
      void reveal(
        added.filter((node) => node instanceof HTMLElement),
        list,
      );
      keepFocus();
    });
    observer.observe(list, { childList: true });
    queueMicrotask(() => recount(list));
    return () => observer.disconnect();
  }

  function recount(list: HTMLElement): void {
    noticeRoom.count = list.childElementCount;
    if (noticeRoom.count === 0 && panels.sheet === "notices") panels.showStage();
  }

  /** Scrolls to a new notice, but not away from an error that the user may still be reading. */
  async function reveal(added: HTMLElement[], list: HTMLElement): Promise<void> {
    if (added.length === 0) return;
    const inView = size === "bell" ? undefined : revealed;
    const error = [...added, inView].find((one) => one?.isConnected && one.matches("[role=alert]"));
    const notice = error ?? added[0];
    revealed = notice;
    noticeRoom.isFolded = false;
    await tick();
    const end = notice.offsetTop + notice.offsetHeight - list.clientHeight;
    list.scrollTop = Math.min(notice.offsetTop, end);
  }

  /** The focus must not vanish with a notice. */
  function keepFocus(): void {
    if (!focused || focused.isConnected || document.activeElement !== document.body) return;
    focused = null;
    const stage = document.querySelector<HTMLElement>("main [role=group][tabindex]");
    (noticeRoom.count > 0 ? area : stage)?.focus({ preventScroll: true });
  }

  function foldUnlessInside({ target }: Event): void {
    if (arrangement.hasSheets && !area.contains(target as Node)) noticeRoom.isFolded = true;
  }

  function openSheet(): void {
    noticeRoom.isFolded = true;
    panels.sheet = "notices";
    area.focus();
  }
</script>

<svelte:window onclickcapture={foldUnlessInside} onsubmitcapture={foldUnlessInside} />

<section
  class="notices as-{size}"
  style:--width-in-row={noticeRoom.widthInRow && `${noticeRoom.widthInRow}px`}
  aria-label={t("Notices")}
  tabindex="-1"
  bind:this={area}
  onfocusin={() => (focused = document.activeElement)}
>
  {#if noticeRoom.sizeInRow !== "none"}
    <button class="quiet bell" type="button" aria-label={tn(count, "Show {count} notice", "Show {count} notices")} onclick={openSheet}>
      <Bell aria-hidden="true" />{size === "bell" || count > 1 ? count : t("More")}
    </button>
  {:else if arrangement.form === "stacked"}
    <button
      class="quiet bell"
      type="button"
      aria-label={t("Notices")}
      aria-expanded={size === "open"}
      onclick={() => (noticeRoom.isFolded = !noticeRoom.isFolded)}
    >
      {#if size === "bell"}<Bell aria-hidden="true" />{count}{:else}<ChevronDown aria-hidden="true" />{/if}
    </button>
  {/if}
  <div class="list" {@attach watchNotices}>
    <NoticeList tone="bad" />
    <LazyComponent wanted={hasUnsavedWork()} load={() => import("../../session/shell/StorageNote.svelte")}>
      {#snippet children(StorageNote)}<div class="notice bad" role="alert"><StorageNote /></div>{/snippet}
    </LazyComponent>
    {#key activity}
      <LazyComponent
        stays
        wanted={showsChecks && shownViolation.violations.length > 0}
        load={() => import("../../playground/checks/ViolationBanner.svelte")}
      >
        {#snippet children(Banner)}{#if showsChecks}<Banner />{/if}{/snippet}
      </LazyComponent>
    {/key}
    {#each contributions.allWith("notice") as part (part)}<part.notice />{/each}
    <LazyComponent wanted={isOwnCluster && onScreen.seq > 0} load={() => import("../../playground/cluster/EmptyStoreHint.svelte")}>
      {#snippet children(EmptyStoreHint)}<EmptyStoreHint onchoose={choose} />{/snippet}
    </LazyComponent>
    <LazyComponent onlyWhenWanted wanted={mayIgnoreLeader} load={() => import("../../playground/rules/IgnoredLeaderNote.svelte")} />
    <LazyComponent wanted={hidesRegions} load={() => import("../../playground/stageArea/LeaderlessNotice.svelte")} />
    <NoticeList tone="info" />
  </div>
</section>

<style>
  section {
    display: flex;
    background: var(--raised);
    outline: none;
  }

  .as-none {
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
    gap: 0;
    width: var(--bell-width);
    padding: 0;
  }

  section:has(:global([role="alert"])) > .bell {
    color: var(--bad);
  }

  :global(.sheets) > .as-open {
    width: var(--width-in-row, auto);
    font-size: 0.925rem;
    line-height: 1.15;
    container: notices / inline-size;

    .list > :global(*) {
      min-height: 100%;
      padding: 0;
      border: 0;
    }

    /* A link is only as high as its line here. The sheet has it at a finger's size. */
    .list :global(.as-link) {
      --touch-height: 0;
    }
  }

  .as-bell {
    place-self: start;

    .list {
      display: none;
    }
  }
</style>
