<!--
  What a first visit opens with: a cluster, one sentence and one thing to do. It is shown before the rest of the page has loaded, so it
  must not import the session, except for the preferences. See lesson/introduction.ts.
-->
<script lang="ts" module>
  import type { Route } from "../../../model/navigation/route";
  import type { Run } from "../../../pb/sessionpb/v1/run_pb";
  import type { Dropped } from "../../../source/files/chosenFiles";

  /** Where the reader goes on. */
  export interface Exit {
    readonly route: Route;
    /** The run in which they take the dare, the time at which it ends, and the title under which it is kept. */
    readonly dare?: { readonly run: Run; readonly endMicros: number; readonly origin: string };
    /** What they have pasted, which may be a log. */
    readonly pasted?: DataTransfer;
    readonly dropped?: readonly Dropped[];
  }
</script>

<script lang="ts">
  import { catalog, t, tc } from "../../../i18n";
  import { coveredLesson, followingLesson, type IntroductionTexts, type StoreAnswer, type Words } from "../../../lesson/introduction";
  import { lessonRoute, ownRun } from "../../../model/navigation/route";
  import { isSameSelection, noSelection, type Selection } from "../../../model/navigation/selection";
  import { listRegions } from "../../../model/state/regions";
  import type { Cluster } from "../../../model/state/state";
  import { listDropped } from "../../../source/files/dropped";
  import { loadProgress, saveProgress } from "../../../source/lessonProgress";
  import { millisPerUpdate, showUpdate, whenVisible } from "../../../source/pageUpdates";
  import { sliceMicros } from "../../../source/simulation/opening";
  import type { RecordedLesson } from "../../../source/simulation/recordedLesson";
  import Mention from "../../pictures/Mention.svelte";
  import Stage from "../../pictures/stage/Stage.svelte";
  import { preferences } from "../../session/preferences.svelte";
  import { takeFocus } from "../../widgets/takeFocus";

  const { recorded, onexit }: { recorded: RecordedLesson; onexit: (exit: Exit) => void } = $props();

  const [byLanguage] = Object.values(
    import.meta.glob<Record<string, IntroductionTexts>>("../../../../build/introduction.json", { import: "default", eager: true }),
  );
  const { title, steps } = byLanguage[catalog().tag] ?? byLanguage.en;
  const touch = matchMedia("(pointer: coarse)").matches;
  const sliceMillis = Number(sliceMicros) / 1000;
  const nothing = (): void => {};

  let stepIndex = $state(0);
  /** The wall time since the step began, in slices. */
  let slices = $state(0);
  /** To the previous step's question. */
  let answer = $state.raw<StoreAnswer>();
  let hovered = $state.raw(noSelection);
  let isLeaving = $state(false);

  const step = $derived(steps[stepIndex]);
  const states = $derived(recorded.steps[stepIndex]);
  const isAtEnd = $derived(stepIndex === steps.length - 1);
  /** The first step is one round of heartbeats, which repeats until the reader goes on. */
  const repeats = $derived(stepIndex === 0 && !preferences.reducedMotion);
  const isRunning = $derived(stepIndex > 0 && slices < states.length - 1);
  const shown = $derived.by(() => {
    if (!repeats) return isRunning ? states[slices] : states.at(-1)!;
    // The very first picture has heartbeats on their way.
    const first = states.findIndex(({ cluster }) => cluster.messages.length > 0);
    return states[(first + slices) % (states.length - 1)];
  });
  const status = $derived(shown.status!);
  const cluster = $derived(withoutDisks(shown.cluster));
  const region = $derived(listRegions(cluster)[0]);
  /** A step that tells how a command ends waits for that. */
  const told = $derived(isRunning && !step.question && !answer ? steps[stepIndex - 1] : step);
  const question = $derived(isRunning ? undefined : step.question);

  $effect(() => {
    if (!repeats && !isRunning) return;
    const beganMillis = performance.now();
    const update = (): void => {
      cancel = whenVisible(update, millisPerUpdate());
      showUpdate(() => (slices = Math.floor((performance.now() - beganMillis) / sliceMillis)));
    };
    let cancel = whenVisible(update, 0);
    return () => cancel();
  });

  /** The introduction does not explain writes to a disk, or the log that a crashed store has there. */
  function withoutDisks(whole: Cluster): Cluster {
    const stores = whole.stores.map((store) => ({
      ...store,
      writes: [],
      peers: store.up ? store.peers : store.peers.map((peer) => ({ ...peer, entries: [] })),
    }));
    return { ...whole, stores };
  }

  function goOn(given?: StoreAnswer): void {
    [stepIndex, slices, answer] = [stepIndex + 1, 0, given];
  }

  function pick(storeId: number): boolean {
    const given = question?.answers.find((each) => each.storeId === storeId);
    if (given || (!isRunning && storeId === step.buttonStoreId)) goOn(given);
    return true;
  }

  function onkeydown({ key, ctrlKey, metaKey, altKey }: KeyboardEvent): void {
    if (/^[1-9]$/.test(key) && !ctrlKey && !metaKey && !altKey) pick(Number(key));
  }

  /** From now on, the page knows its visitor. */
  function leave(exit: Exit): void {
    saveProgress(loadProgress(), { finished: isAtEnd ? [coveredLesson] : [] });
    isLeaving = true;
    onexit(exit);
  }

  /** The event's own data cannot be read later. */
  function onpaste({ clipboardData }: ClipboardEvent): void {
    const pasted = new DataTransfer();
    pasted.setData("text", clipboardData?.getData("text") ?? "");
    leave({ route: ownRun, pasted });
  }

  /** The playground takes the files. */
  function ondrop(event: DragEvent): void {
    event.preventDefault();
    const dropped = listDropped(event);
    if (dropped.length > 0) leave({ route: ownRun, dropped });
  }

  /** The way on has the focus, so that Enter is enough. */
  const focus = (button: HTMLElement): void => takeFocus(button, { preventScroll: true });
</script>

<svelte:window {onkeydown} {onpaste} ondragover={(event) => event.preventDefault()} {ondrop} />

{#snippet say(words: Words)}
  <!-- A word gets a new element in each step, so that it never reads a node of another kind. -->
  {#each words as node, at (typeof node === "string" ? at : node)}
    {#if typeof node === "string"}
      {node}
    {:else if "things" in node}
      <Mention
        text={node.text}
        thing={node.things[0]}
        neutral={false}
        {cluster}
        regionId={region.id}
        {hovered}
        onhover={(what: Selection) => (hovered = what)}
        onleave={(what: Selection) => isSameSelection(hovered, what) && (hovered = noSelection)}
      />
    {:else}
      <em>{@render say(node.children)}</em>
    {/if}
  {/each}
{/snippet}

<div class="introduction">
  <header>
    <p><b translate="no">raftplay</b> <span class="muted">{t("A playground for Raft consensus")}</span></p>
    <button class="as-link" type="button" disabled={isLeaving} onclick={() => leave({ route: ownRun })}>{t("Skip")}</button>
  </header>
  <section aria-label={t("Lesson")}>
    <h1 aria-live="polite">{@render say(question?.text ?? told.headline)}</h1>
    <p class="muted" role="status">
      {#if isLeaving}
        {t("Loading…")}
      {:else if question}
        {@render say(step.headline)}
        <span>{touch ? t("Tap one of them.") : t("Click one of them, or press its number.")}</span>
      {:else if answer}
        <b class={answer.right ? "good" : "bad"}>{answer.right ? t("Your answer is right.") : t("Your answer is wrong.")}</b>
        {@render say(answer.feedback)}
      {:else}
        {@render say(told.detail)}
      {/if}
    </p>
    <div class="button-row">
      {#if isAtEnd && !isRunning}
        <button
          class="btn primary"
          type="button"
          disabled={isLeaving}
          onclick={() => leave({ route: ownRun, dare: { run: recorded.run, endMicros: Number(status.nowMicros), origin: title } })}
          {@attach focus}
        >
          {t("Let me try things")}
        </button>
        <button class="btn" type="button" disabled={isLeaving} onclick={() => leave({ route: lessonRoute(followingLesson) })}>
          {t("Why does that work?")}
        </button>
        <button class="btn" type="button" disabled={isLeaving} onclick={() => leave({ route: lessonRoute() })}>{t("I know Raft")}</button>
      {:else if !isRunning && !question}
        <button class="btn primary" type="button" onclick={() => goOn()} {@attach focus}>
          {step.button || tc("next step of a lesson", "Next")}
        </button>
      {/if}
    </div>
  </section>
  <main aria-label={t("Stage")}>
    <Stage
      {cluster}
      {region}
      regionId={region.id}
      nowMicros={Number(status.nowMicros)}
      playing={status.playing}
      speedPpm={status.playing ? Number(status.speedPpm) : 0}
      reducedMotion={preferences.reducedMotion}
      selection={noSelection}
      {hovered}
      can={() => false}
      showsDetails={false}
      isAsking
      onlyPicks
      {pick}
      onhover={(what) => (hovered = what)}
      onselect={nothing}
      onaction={nothing}
      onchoose={nothing}
    />
  </main>
  <footer>
    <button class="as-link" type="button" disabled={isLeaving} onclick={() => leave({ route: { kind: "logs" } })}>
      {t("Explain logs of etcd or TiKV")}
    </button>
  </footer>
</div>

<style>
  .introduction {
    display: grid;
    grid-template: auto auto minmax(290px, 1fr) auto / 100%;
    min-height: 100dvh;
  }

  /* The page gets ready out of sight. It only shows how much of the core has arrived. */
  .introduction ~ :global(.app) {
    position: fixed;
    inset: 0;
    visibility: hidden;

    :global(:has(> progress)) {
      visibility: visible;
    }
  }

  header {
    display: flex;
    align-items: baseline;
    justify-content: space-between;
    gap: 1rem;
    padding: 0.8rem 1.2rem 0;
    font-size: 1.1rem;
  }

  header b {
    margin-right: 0.4rem;
    font-size: 1.4rem;
    font-weight: 650;
    letter-spacing: -0.01em;
  }

  /* Its height is that of the longest step, so that the stores stay where they are. */
  section {
    display: grid;
    align-content: center;
    gap: 0.7rem;
    min-height: 13rem;
    padding: 0.5rem 5rem;
    font-size: 1.3rem;
    text-align: center;
  }

  h1 {
    margin: 0;
    font-size: clamp(1.4rem, 3vw, 2.3rem);
    line-height: 1.25;
    letter-spacing: -0.01em;
    text-wrap: balance;
  }

  em {
    color: var(--text);
    font-style: normal;
    font-weight: 650;
  }

  .button-row {
    justify-content: center;
    gap: 0.7rem;
    min-height: 3.2rem;
  }

  .btn {
    min-height: 3.2rem;
    padding-inline: 1.6rem;
    font-size: inherit;
  }

  main {
    contain: size;
  }

  /* Terms are left to the course. */
  main :global(.term) {
    display: none;
  }

  footer {
    padding: 0 1.2rem 0.6rem;
  }

  @media (max-width: 640px) {
    header span {
      display: block;
      font-size: 1rem;
    }

    section {
      min-height: 16rem;
      padding-inline: 1rem;
      font-size: 1.1rem;
    }

    .btn {
      padding-inline: 0.9rem;
    }
  }

  /* A phone on its side has the text beside the stage. */
  @media (max-height: 520px) and (min-width: 560px) {
    .introduction {
      grid-template: auto 1fr auto / 2fr 3fr;
    }

    header {
      grid-column: 1 / -1;
    }

    main {
      grid-area: 2 / 2 / 4;
    }

    section {
      min-height: 0;
      padding-inline: 1rem;
      font-size: 1.1rem;
    }

    h1 {
      font-size: 1.4rem;
    }
  }
</style>
