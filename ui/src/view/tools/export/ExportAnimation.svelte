<!-- An animation of a stretch of the run. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { readSeconds } from "../../../model/command/units";
  import { describeLeadership } from "../../../model/words/describe/summary";
  import { formatDuration } from "../../../model/words/format";
  import { speedLabel, speeds } from "../../session/playbackSpeeds";
  import { preferences, type Theme } from "../../session/preferences.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { download } from "../../widgets/download";
  import { drawAnimation, frameMillis, type AnimationFormat } from "./animation";
  import type { StageComponent } from "./stageFigure.svelte";
  import { instantAt, playStretch } from "./stretch";

  const stretchMicros = 3_000_000;
  const framesMax = 60_000 / frameMillis;
  const formats: Readonly<Record<AnimationFormat, string>> = $derived({ gif: "GIF", webm: t("WebM video"), mp4: t("MP4 video") });
  const story = speeds.find((s) => s.kind === "story")!;

  const { Stage }: { Stage: StageComponent } = $props();
  const id = $props.id();
  const { cluster, regionId, nowMicros } = onScreen;
  const { opened } = sharedSelection;
  const events = onScreen.knownEvents!;
  const startMicros = events.clusterAt(events.startSeq).timeMicros;
  const toSeconds = (micros: number) => Math.round(micros / 1000) / 1000;
  const lastMicros = events.clusterAt(events.lastSeq).timeMicros;
  /** Nothing leads up to the start of a run, so there the stretch is what follows. */
  const isAtStart = toSeconds(nowMicros) <= toSeconds(startMicros);
  const endMicros = isAtStart ? Math.min(lastMicros, startMicros + stretchMicros) : nowMicros;
  const isEmpty = toSeconds(endMicros) <= toSeconds(startMicros);

  // The fields are text, because a browser drops the comma that is typed into a field for numbers.
  let fromText = $state(String(toSeconds(Math.max(startMicros, nowMicros - stretchMicros))));
  let toText = $state(String(toSeconds(endMicros)));
  const from = $derived(readSeconds(fromText));
  const to = $derived(readSeconds(toText));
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
  const duration = $derived(formatDuration(instants.length * frameMillis * 1000));
  const problem = $derived.by(() => {
    if (Number.isNaN(from) || Number.isNaN(to)) return t("Enter the time in seconds, such as 1.5.");
    if (!isValid) return t("The end must be later than the beginning.");
    return instants.length > framesMax ? t("This would take longer than a minute. Choose a shorter stretch or a higher speed.") : "";
  });

  async function save(): Promise<void> {
    error = "";
    done = 0;
    const controller = new AbortController();
    working = controller;
    try {
      const shown = instants.map((at) => ({ ...at, cluster: events.withOverview?.(at.cluster, at.nowMicros, regionId) ?? at.cluster }));
      const animation = await drawAnimation(Stage, shown, { format, theme, regionId, caption, opened, withLogs, isReported: onScreen.hello?.live !== undefined }, controller.signal, (frames) => (done = frames));
      if (animation) download(animation, animation.type, `raftplay-${cluster.seq}.${format}`);
      else error = format === "mp4" ? t("This browser cannot encode MP4 (H.264) videos. Choose another format.") : t("This browser cannot encode WebM (VP8 or VP9) videos. Choose another format.");
    } catch (thrown) {
      if (!controller.signal.aborted) error = t("The animation could not be drawn ({reason}). Try again.", { reason: thrown instanceof Error ? thrown.message : String(thrown) });
    } finally {
      working = null;
    }
  }
</script>

<fieldset class="fields" disabled={isEmpty || working !== null}>
  <label class="half">{t("From (seconds)")} <input class="field" inputmode="decimal" autocomplete="off" bind:value={fromText} /></label>
  <label class="half">{t("To (seconds)")} <input class="field" inputmode="decimal" autocomplete="off" bind:value={toText} /></label>
  <label class="wide">{t("Caption")} <input class="field" bind:value={() => caption, (text) => (ownCaption = text)} /></label>
  <label>
    {t("Speed")}
    <select class="field" bind:value={speed} aria-describedby="{id}-length">
      {#each speeds as of (of)}<option value={of}>{speedLabel(of)}</option>{/each}
    </select>
  </label>
  <label>{t("Format")} <select class="field" bind:value={format} onchange={() => (error = "")}>{#each Object.entries(formats) as [name, label] (name)}<option value={name}>{label}</option>{/each}</select></label>
  <label>{t("Colours")} <select class="field" bind:value={theme}><option value="light">{t("Light")}</option><option value="dark">{t("Dark")}</option></select></label>
</fieldset>
<label><input type="checkbox" disabled={working !== null} bind:checked={withLogs} /> {opened ? t("Logs below the opened store") : t("Logs below the stage")}</label>
{#if isEmpty}
  <p class="muted" id="{id}-length">
    {t("No time has passed in this run yet. Play it first, and then make an animation.")}
  </p>
{:else if error || problem}
  <p class="bad" role="alert">{error || problem}</p>
{:else}
  <p class="muted" id="{id}-length">{speed === story ? t("The animation will be {duration} long, and slow while messages travel.", { duration }) : t("The animation will be {duration} long.", { duration })}</p>
{/if}
{#if working}<progress max={instants.length} value={done} aria-label={tc("of an export", "Progress")}></progress>{/if}
<div class="button-row end">
  {#if working}
    <button class="btn" type="button" onclick={() => working?.abort()}>{t("Cancel")}</button>
  {:else}
    <button class="btn primary" type="button" disabled={problem !== ""} onclick={() => void save()}>{t("Download animation")}</button>
  {/if}
</div>
