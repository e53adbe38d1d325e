<!-- The cluster's history in one strip: who led when, and a mark for each entry. A click replays one. The list does the same by keyboard. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { wordSentences } from "../../../model/history/knownHistory";
  import { onScreen } from "../../session/onScreen.svelte";
  import ChartTooltip from "../../playground/timeline/chart/ChartTooltip.svelte";
  import { xToTime, type ChartFrame } from "../../playground/timeline/chart/timeAxis";
  import { drawOverview, overviewHeight } from "../../playground/timeline/overview/overviewPicture";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import { buildHistoryScene, entryAt } from "./historyScene";
  import { shownHistory } from "./shownHistory.svelte";
  import { formatTimeOfDay } from "../../widgets/timeOfDay";

  /** How far from a mark a click still means it. */
  const nearPixels = 8;
  const markPixelsMin = 2;
  const markHeight = 5;
  const paintMicros = 1_000_000;

  let clientWidth = $state(0);
  let pointerX = $state<number | null>(null);

  $effect(() => canvasTheme.watch());
  const zoom = $derived(canvasTheme.zoom);
  const frame = $derived<ChartFrame>({ width: clientWidth || 1100, height: overviewHeight * zoom, left: 0, right: 0, top: 0, bottom: 0 });
  const nowMicros = $derived(Math.ceil((shownHistory.zeroMicros + onScreen.nowMicros) / paintMicros + 1) * paintMicros);
  const scene = $derived(buildHistoryScene(shownHistory.known ?? { entries: [], notes: [], leaderships: [] }, nowMicros, frame));
  const picture = $derived(drawOverview({ ...scene, slots: new Map(), requestsMax: 1 }, frame, zoom, (text) => canvasTheme.widthOf(text)));

  function pointedAt(x: number) {
    const entry = entryAt(scene, x, nearPixels);
    if (entry)
      return { micros: Number(entry.timeMicros), text: wordSentences(entry.sentences, Number(entry.timeMicros)), replay: entry.replay };
    const micros = xToTime(frame, scene.window, x);
    const leader = scene.leaderships.findLast((l) => l.fromMicros <= micros && micros < l.toMicros);
    if (!leader) return { micros, text: t("No leader is known"), replay: undefined };
    const { replay } = shownHistory.known!.leaderships.find(({ term }) => Number(term) === leader.term)!;
    return { micros, text: t("{store} leads term {term}", { store: storeName(leader.storeId), term: leader.term }), replay };
  }

  const pointed = $derived(pointerX === null ? null : pointedAt(pointerX));
  const xOf = (event: MouseEvent & { readonly currentTarget: Element }): number =>
    event.clientX - event.currentTarget.getBoundingClientRect().left;
</script>

<div class="strip" bind:clientWidth style:height="{frame.height}px">
  <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
  <svg
    role="img"
    aria-label={tn(
      scene.marks.length,
      "History since {time}: {count} entry of the list of events",
      "History since {time}: {count} entries of the list of events",
      { time: formatTimeOfDay(scene.window.fromMicros) },
    )}
    class={{ replays: pointed?.replay && shownHistory.canReplay }}
    font-size={12 * zoom}
    onpointermove={(event) => (pointerX = event.pointerType === "mouse" ? xOf(event) : null)}
    onpointerleave={() => (pointerX = null)}
    onclick={(event) => {
      const { replay } = pointedAt(xOf(event));
      if (replay) void shownHistory.play(replay);
    }}
  >
    {#each picture.paths as { d, colour, opacity }, at (at)}<path {d} style:fill="var(--{colour})" fill-opacity={opacity} />{/each}
    {#each picture.labels as { text, x, y }, at (at)}<text class="leader" {x} {y}>{text}</text>{/each}
    {#each scene.marks as { entry, x, width } (entry.id)}
      <rect
        class={{ fault: entry.isFault }}
        x={Math.min(x, frame.width - markPixelsMin)}
        width={Math.max(width, markPixelsMin)}
        height={markHeight * zoom}
      />
    {/each}
    {#each scene.ticks as { x, label }, at (at)}
      <rect {x} y={22 * zoom} width="1" height={11 * zoom} />
      <text class="tick" x={x + 4} y={34 * zoom}>{label}</text>
    {/each}
  </svg>
  {#if pointed && pointerX !== null}
    <ChartTooltip
      at={{ x: pointerX, y: 0 }}
      {frame}
      micros={pointed.micros - shownHistory.zeroMicros}
      title={pointed.text}
      detail=""
      outside
    />
  {/if}
</div>

<style>
  .strip {
    position: relative;
    top: -0.15rem;
  }

  svg {
    display: block;
    width: 100%;
    height: 100%;
    overflow: visible;
    -webkit-user-select: none;
    user-select: none;
  }

  .replays {
    cursor: pointer;
  }

  .leader {
    dominant-baseline: central;
  }

  rect,
  .tick {
    fill: var(--muted);
  }

  .fault {
    fill: var(--bad);
  }
</style>
