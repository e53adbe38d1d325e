<!-- Present: the page as a slide, with one caption, the stage, the logs, and the way forwards and back. -->
<script lang="ts">
  import { onMount, tick, untrack } from "svelte";
  import { t } from "../../../i18n";
  import { isForTeachers } from "../../../lesson/lesson";
  import { parseBlocks } from "../../../lesson/richText";
  import { feedbackTo } from "../../../lesson/stepFocus";
  import type { Action } from "../../../model/actions/builders";
  import { joinSentences } from "../../../model/words/format";
  import { listPeers } from "../../../model/state/regions";
  import type { Cluster } from "../../../model/state/state";
  import { learn } from "../lessons/learn.svelte";
  import LessonText from "../lessons/LessonText.svelte";
  import LinkedSentence from "../lessons/LinkedSentence.svelte";
  import { liveConnection } from "../../live/connection/liveConnection.svelte";
  import SlideLogs from "../../pictures/logTable/SlideLogs.svelte";
  import { router } from "../../session/navigation/router.svelte";
  import { presenting } from "../../session/navigation/presenting.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { coreStatus } from "../../session/coreStatus.svelte";
  import { extensions } from "../../session/extensions";
  import { notices, type Notice } from "../../session/notices.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { preferences } from "../../session/preferences.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { keyAction } from "../../session/shell/keyboardShortcuts";
  import CoreProgress from "../../playground/stageArea/CoreProgress.svelte";
  import OpenedStore from "../../playground/stageArea/OpenedStore.svelte";
  import ShownMap from "../../playground/stageArea/ShownMap.svelte";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import { takeFocus } from "../../widgets/takeFocus";
  import { fitFont } from "./fitFont";
  import { isLive } from "../../session/step/journey.svelte";
  import { lessonDeck } from "./lessonDeck.svelte";
  import { nameFuture } from "../../session/step/lookAhead";
  import { MomentDeck } from "../../session/step/momentDeck.svelte";
  import { ShownMoment } from "../../session/step/shownMoment.svelte";
  import "./slide.css";
  import SlideControls from "./SlideControls.svelte";
  import SlideLesson from "./SlideLesson.svelte";
  import SlideStage from "./SlideStage.svelte";
  import SlideWords from "./SlideWords.svelte";

  /** The page is enlarged until it is no larger than this. Its smallest text, of 12 px, is then just over 1/40 of the height. */
  const [slideWidth, slideHeight] = [636, 477];
  /** A caption holds one paragraph of this many characters at a size that the back row can read. */
  const captionLengthMax = 300;

  let [width, height] = $state([innerWidth, innerHeight]);
  $effect.pre(() => {
    const { style } = document.documentElement;
    style.setProperty("--zoom", String(Math.max(1, Math.min(width / slideWidth, height / slideHeight))));
    return () => style.removeProperty("--zoom");
  });
  $effect(() => canvasTheme.watch());

  const moments = new MomentDeck();
  const shown = new ShownMoment();
  const { activity, focus } = $derived(contributions);
  const deck = $derived(activity.guided ? lessonDeck : moments);
  const compared = $derived(contributions.of("compared"));
  const OwnQuestion = $derived(contributions.of("slideQuestion"));
  const { step } = $derived(learn);
  /** After a link, the steps on the way to a slide pass unseen. */
  const wanted = $derived.by(() => {
    const target = learn.player && learn.lesson?.steps[learn.player.target];
    return target?.isSlide ? target : step;
  });

  // The caption.
  const noticesBefore = notices.all;
  /** An offer, such as to restore a run, waits until Present is left. */
  const isNews = (notice: Notice): boolean => !notice.action && !noticesBefore.includes(notice);
  const notice = $derived(notices.all.find((notice) => notice.tone === "bad" || isNews(notice)));
  const problem = $derived.by(() => {
    const { condition } = onScreen;
    if ("sentence" in condition) return condition.sentence;
    const { connection } = liveConnection;
    if ((isLive() || router.route.kind === "live") && "sentence" in connection) return connection.sentence;
    return coreStatus.problem || notice?.sentence || (activity.guided ? learn.error : "");
  });
  const lessonText = $derived.by(() => {
    const { player } = learn;
    if (!step || !player || (player.wandered && !step.task)) return null;
    return feedbackTo(step, player.chosen) || step.text;
  });
  /** Where the words of a step go: alone on the slide, beside the stage if they are too much for a caption, or else above it. */
  const words = $derived.by(() => {
    if (wanted?.isSlide) return "alone";
    if (!step || lessonText === null) return "above";
    const [first, ...others] = parseBlocks(step.text);
    const isParagraph = typeof first === "object" && first.tag === "p" && others.length === 0 && !step.text.includes("![");
    return isParagraph && step.text.length <= captionLengthMax ? "above" : "beside";
  });
  /** On the way to a moment, the previous caption stays. */
  let captionBefore = "";
  const caption = $derived.by(() => {
    if (!moments.isMoving) captionBefore = moments.standstill ? joinSentences([shown.situation, moments.standstill]) : shown.caption;
    return captionBefore;
  });
  const pointsAt = $derived(lessonText !== null || moments.isMoving || moments.standstill ? focus.pointsAt : shown.pointsAt);
  /** etcd does not show its logs. */
  const hasLogs = $derived(onScreen.isSimulated || listPeers(onScreen.cluster, onScreen.regionId).some(({ firstIndex }) => firstIndex > 0));
  const showsProgress = $derived(focus.panels?.has("progress") ?? false);
  const aside = $derived.by(() => {
    if (words !== "above") return null;
    if (OwnQuestion || step?.question || step?.prompt) return "question";
    return step?.task || learn.player?.step.notes.some((note) => !isForTeachers(note)) ? "note" : null;
  });
  const hasMap = $derived(onScreen.regions.length > 1 && contributions.shows("map"));
  /** Otherwise the map takes the place of the logs. */
  const hasRoomForBoth = $derived(!aside && words === "above" && onScreen.cluster.stores.length <= 6 && contributions.shows("logs"));

  // A run waits for Forward. Only a live cluster goes on.
  const hasBegun = $derived(onScreen.seq > 0);
  $effect(() => {
    const { guided, begun } = activity;
    if (!hasBegun || guided) return;
    void Promise.resolve(begun).then(() => isLive() || moments.isMoving || contributions.of("follows") || playback.pause());
    return () => moments.end();
  });
  const future = $derived(nameFuture());
  $effect(() => void (future && untrack(() => moments.cancel())));

  /** Only the notice in the caption has been read. The next one takes its place. */
  function dismissProblem(): void {
    if (notice?.sentence === problem) notices.dismiss(notice);
  }

  function forward(): void {
    dismissProblem();
    if (!extensions.handler("forward")?.()) void deck.forward();
  }

  function back(): void {
    dismissProblem();
    void deck.back();
  }

  function togglePlay(): void {
    const plays = moments.isMoving || !onScreen.playing;
    moments.cancel();
    if (!plays) return playback.pause();
    playback.play();
    if (isLive()) liveConnection.skipToPresent();
  }

  const act = (action: Action): void => void commands.act(action, "this");

  function beforeAct(): Promise<void> | undefined {
    dismissProblem();
    // An action happens in a live cluster's present. The picture must get there first, or it could skip the action's own events.
    return isLive() && (moments.isMoving || !onScreen.playing) ? moments.awaitFromPresent() : undefined;
  }

  function key(event: KeyboardEvent): boolean {
    const isTaken = event.target instanceof Element && event.target.closest("dialog, [role=dialog], [popover]");
    if (isTaken || event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return false;
    const kind = keyAction(event, preferences.keysOff)?.kind;
    if (event.key === "PageDown" || kind === "next" || kind === "step") forward();
    else if (event.key === "PageUp" || kind === "previous") back();
    else if (event.key === "." || kind === "play") togglePlay();
    else if (event.key === "Escape" || (kind === "present" && document.fullscreenElement)) presenting.leave();
    // The button with which a remote starts a slide show.
    else if (event.key === "F5") presenting.enter();
    // Remotes send B to blank the screen, which must not go back.
    else return kind === "logs" || kind === "back";
    return true;
  }

  let slide: HTMLElement;
  // Also after a scene has opened, when Space would press Scenes again.
  $effect(() => void (onScreen.runNumber && takeFocus(slide)));
  onMount(() => {
    const remove = extensions.use({ key, beforeAct });
    return () => {
      remove();
      // Space would press the button again, where the user wants to play.
      void tick().then(() => takeFocus(document.querySelector<HTMLElement>("main .stage"), { preventScroll: true }));
    };
  });
</script>

<svelte:window bind:innerWidth={width} bind:innerHeight={height} />

{#snippet logs(cluster: Cluster)}
  <SlideLogs
    {cluster}
    regionId={onScreen.regionId}
    isReported={!onScreen.isSimulated}
    {pointsAt}
    named={focus.named}
    hidesCommits={focus.hidesCommits}
    {showsProgress}
  />
{/snippet}

{#snippet asked()}
  {#if OwnQuestion}<OwnQuestion />{:else}<SlideLesson />{/if}
{/snippet}

{#snippet run(title: string, other?: Cluster)}
  <section class="run" aria-label={title}>
    <h2>{title}</h2>
    <SlideStage {other} isMoving={moments.isMoving} onaction={(action) => void commands.act(action, other ? "other" : "this")} />
    {#if contributions.shows("logs")}{@render logs(other ?? onScreen.cluster)}{/if}
  </section>
{/snippet}

<main
  class="slide"
  aria-label={t("Stage")}
  aria-busy={deck.isMoving}
  tabindex="-1"
  data-words={words}
  style:--stores={onScreen.cluster.stores.length}
  bind:this={slide}
>
  {#if words === "above" || problem}
    <div
      class={["caption", { bad: problem && notice?.tone !== "info", muted: moments.isMoving }]}
      aria-live={activity.guided || onScreen.playing ? "off" : "polite"}
      {@attach fitFont(1.6)}
    >
      <h1>
        {#if problem}{problem}{:else if lessonText !== null}<LessonText text={lessonText} linked onButton />{:else}<LinkedSentence
            text={caption}
          />{/if}
      </h1>
    </div>
  {/if}
  {#if words !== "above"}
    {#key wanted}<SlideWords step={wanted!} children={wanted === step ? asked : undefined} />{/key}
  {/if}
  {#if words !== "alone"}
    <LazyComponent onlyWhenWanted wanted={presenting.showsRule} load={() => import("./SlideRule.svelte")} />
    <div class={["picture", { wide: !(hasLogs || hasMap) || compared || sharedSelection.opened > 0 }]} data-aside={aside}>
      {#key activity}
        {#if sharedSelection.opened > 0}
          <div class="figure"><OpenedStore presenting /></div>
        {:else if compared}
          <div class="figure two">{@render run(compared.ownTitle)}{@render run(compared.title, compared.cluster)}</div>
        {:else}
          <div class="figure"><SlideStage isMoving={moments.isMoving} onaction={act} /><CoreProgress /></div>
          {#if hasMap}<ShownMap isOnSlide />{/if}
          {#if hasLogs && (!hasMap || hasRoomForBoth)}{@render logs(onScreen.cluster)}{/if}
        {/if}
      {/key}
      {#if aside}
        <div class="aside" {@attach fitFont(1.15)}>{@render asked()}</div>
      {/if}
    </div>
  {/if}
  <SlideControls isPlaying={onScreen.playing && !moments.isMoving} onaction={act} onplay={togglePlay} onback={back} onforward={forward} />
</main>
