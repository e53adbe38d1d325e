<!-- An animation of a stretch of the run. -->
<script lang="ts">
  import { describeLeadership } from "../../model/describe/summary";
  import { formatDuration } from "../../model/format";
  import { speedLabel, speeds } from "../session/playbackSpeeds";
  import { preferences, type Theme } from "../session/preferences.svelte";
  import { session } from "../session/session.svelte";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import { download } from "../widgets/download";
  import { drawAnimation, frameMillis, type AnimationFormat } from "./animation";
  import type { StageComponent } from "./stageFigure.svelte";
  import { instantAt, playStretch } from "./stretch";

  const stretchMicros = 3_000_000;
  const framesMax = 60_000 / frameMillis;
  const formats: Readonly<Record<AnimationFormat, string>> = { gif: "GIF", webm: "WebM video", mp4: "MP4 video" };
  const story = speeds.find((s) => s.kind === "story")!;

  const { Stage }: { Stage: StageComponent } = $props();
  const id = $props.id();
  const { cluster, regionId, nowMicros } = session;
  const { opened } = sharedSelection;
  const events = session.knownEvents!;
  const startMicros = events.clusterAt(events.startSeq).timeMicros;
  const toSeconds = (micros: number) => Math.round(micros / 1000) / 1000;

  let from = $state(toSeconds(Math.max(startMicros, nowMicros - stretchMicros)));
  let to = $state(toSeconds(nowMicros));
  let speed = $state.raw(story);
  let theme = $state<Theme>(preferences.theme);
  let format = $state<AnimationFormat>("gif");
  let withLogs = $state(true);
  let ownCaption = $state<string | null>(null);
  let working = $state.raw<AbortController | null>(null);
  let done = $state(0);
  let error = $state("");
  $effect(() => () => working?.abort());

  const isValid = $derived(from >= 0 && to > from);
  const end = $derived(instantAt(events, isValid ? to * 1e6 : nowMicros, { cluster, nowMicros }));
  const caption = $derived(ownCaption ?? describeLeadership(end.cluster, regionId));
  const instants = $derived(isValid ? playStretch(events, from * 1e6, end, speed, frameMillis * 1000, framesMax + 1) : []);
  const problem = $derived(
    !isValid ? "The end must be later than the beginning." : instants.length > framesMax ? "This would take longer than a minute. Choose a shorter stretch or a higher speed." : "",
  );

  async function save(): Promise<void> {
    error = "";
    done = 0;
    const controller = new AbortController();
    working = controller;
    try {
      const animation = await drawAnimation(Stage, instants, { format, theme, regionId, caption, opened, withLogs, isReported: session.hello?.live !== undefined }, controller.signal, (frames) => (done = frames));
      if (animation) download(animation, animation.type, `raftplay-${cluster.seq}.${format}`);
      else error = `This browser cannot encode ${format === "mp4" ? "MP4 (H.264)" : "WebM (VP8 or VP9)"} videos. Choose another format.`;
    } catch (thrown) {
      if (!controller.signal.aborted) error = `The animation could not be drawn (${thrown instanceof Error ? thrown.message : String(thrown)}). Try again.`;
    } finally {
      working = null;
    }
  }
</script>

<fieldset class="fields" disabled={working !== null}>
  <label class="half">From (seconds) <input class="field" type="number" min="0" step="any" bind:value={from} /></label>
  <label class="half">To (seconds) <input class="field" type="number" min="0" step="any" bind:value={to} /></label>
  <label class="wide">Caption <input class="field" bind:value={() => caption, (text) => (ownCaption = text)} /></label>
  <label>
    Speed
    <select class="field" bind:value={speed} aria-describedby="{id}-length">
      {#each speeds as of (of)}<option value={of}>{speedLabel(of)}</option>{/each}
    </select>
  </label>
  <label>Format <select class="field" bind:value={format} onchange={() => (error = "")}>{#each Object.entries(formats) as [name, label] (name)}<option value={name}>{label}</option>{/each}</select></label>
  <label>Colours <select class="field" bind:value={theme}><option value="light">Light</option><option value="dark">Dark</option></select></label>
</fieldset>
<label><input type="checkbox" disabled={working !== null} bind:checked={withLogs} /> {opened ? "Logs below the opened store" : "Logs below the stage"}</label>
{#if error || problem}
  <p class="bad" role="alert">{error || problem}</p>
{:else}
  <p class="muted" id="{id}-length">The animation will be {formatDuration(instants.length * frameMillis * 1000)} long{speed === story ? ", and slow while messages travel" : ""}.</p>
{/if}
{#if working}<progress max={instants.length} value={done} aria-label="Progress"></progress>{/if}
<div class="button-row end">
  {#if working}
    <button class="btn" type="button" onclick={() => working?.abort()}>Cancel</button>
  {:else}
    <button class="btn primary" type="button" disabled={problem !== ""} onclick={() => void save()}>Download animation</button>
  {/if}
</div>

<style>
  progress {
    width: 100%;
  }
</style>
