<!-- A picture of the stage, the opened store, the map, the message diagram or the timeline at the instant that the page shows. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t, tc } from "../../../i18n";
  import { describeLeadership } from "../../../model/words/describe/summary";
  import { formatDecimal, joinFacts } from "../../../model/words/format";
  import { serversOnStage } from "../../../model/givenLogs/logText";
  import { readLogs } from "../../../model/logTable/storeLogs";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { preferences, type Theme } from "../../session/preferences.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { download } from "../../widgets/download";
  import { prepareInsideFigures } from "./insideFigures";
  import { drawExchange } from "./exchangeFigure";
  import { drawLogs, readTheme, stackFigures } from "./logsFigure";
  import { drawMap } from "./mapFigure";
  import { drawPicture, encodePng, pictureUrl, type Figure } from "./picture";
  import { drawStage, type MainFigure, type StageComponent } from "./stageFigure.svelte";
  import { drawTerms } from "./termsFigure";
  import { drawTimeline } from "./timelineFigure";

  const { Stage }: { Stage: StageComponent } = $props();
  const { cluster, regionId, nowMicros } = onScreen;
  const when = () => onScreen.capabilities.has(Capability.EXPORT_RUN) && t("{seconds} s after the start", { seconds: formatDecimal(nowMicros / 1e6, 2) });

  /** More do not fit on a sheet of paper. */
  const termColumnsMax = 60;
  const { opened } = sharedSelection;
  let subject = $state<"stage" | "inside" | "map" | "terms" | "diagram" | "timeline">(opened ? "inside" : "stage");
  let theme = $state<Theme>(preferences.theme);
  let format = $state<"png" | "svg">("png");
  const hasMap = onScreen.regions.length > 1;
  const servers = serversOnStage(cluster, regionId);
  const hasTerms = typeof servers !== "string" && servers.every(({ log }) => log.length <= termColumnsMax);
  const isReported = !onScreen.isSimulated;
  let withMap = $state(hasMap);
  let withLogs = $state(true);
  let caption = $state(joinFacts([describeLeadership(cluster, regionId), when()]));
  let message = $state("");
  let figure = $state.raw<Figure | null>(null);
  const picture = $derived(figure && drawPicture(figure, caption));

  $effect(() => {
    const shown = { cluster, regionId, nowMicros, selection: sharedSelection.selected, trace: sharedSelection.trace };
    const summary = onScreen.knownEvents?.summary;
    if (subject === "timeline" && summary) {
      figure = drawTimeline({ ...shown, summary, eventLog: onScreen.eventLog }, theme);
      return;
    }
    if (subject === "diagram") {
      figure = drawExchange(cluster, onScreen.knownEvents, theme);
      return;
    }
    if (subject === "terms" && hasTerms) {
      const values = readTheme(theme);
      figure = untrack(() => drawTerms(servers, values));
      return;
    }
    if (subject === "map") {
      const values = readTheme(theme);
      figure = untrack(() => drawMap(cluster, values, { isReported }));
      return;
    }
    const chosen = theme;
    const isInside = subject === "inside";
    const showsMap = withMap && !isInside;
    const logs = withLogs && readLogs(cluster, regionId);
    const stopped = new AbortController();
    // A component cannot be drawn at once inside an effect.
    queueMicrotask(async () => {
      const drawInside = isInside && (await prepareInsideFigures([cluster], opened, regionId, chosen));
      if (stopped.signal.aborted) return;
      const main: MainFigure = drawInside ? drawInside(0) : drawStage(Stage, chosen, shown);
      const upper = showsMap ? stackFigures(drawMap(cluster, readTheme(chosen), { isReported, regionId }), main) : main;
      figure = logs ? stackFigures(upper, drawLogs(logs, upper.width, readTheme(chosen), { isReported: onScreen.hello?.live !== undefined, changed: main.changed })) : upper;
    });
    return () => stopped.abort();
  });

  async function save(): Promise<void> {
    if (!picture) return;
    const name = `raftplay-${cluster.seq}.${format}`;
    if (format === "svg") download(picture.svg, "image/svg+xml", name);
    else download(await encodePng(picture), "image/png", name);
  }

  async function copyDescription(): Promise<void> {
    if (!figure) return;
    try {
      await navigator.clipboard.writeText(figure.description);
      message = t("The description was copied.");
    } catch {
      message = t("The browser did not allow copying. An SVG file contains the description.");
    }
  }
</script>

<div class="preview">{#if picture}<img src={pictureUrl(picture)} width={picture.width} height={picture.height} alt={figure?.description} />{/if}</div>
<div class="fields">
  <label class="wide">{t("Caption")} <input class="field" bind:value={caption} /></label>
  <label>{tc("what a picture shows", "Show")} <select class="field" bind:value={subject}><option value="stage">{t("Stage")}</option>{#if opened}<option value="inside">{tc("of a store", "Inside")}</option>{/if}{#if hasMap}<option value="map">{t("Regions")}</option>{/if}{#if hasTerms}<option value="terms">{t("Logs only")}</option>{/if}<option value="diagram">{t("Messages")}</option><option value="timeline">{t("Timeline")}</option></select></label>
  <label>{t("Colours")} <select class="field" bind:value={theme}><option value="light">{t("Light")}</option><option value="dark">{t("Dark")}</option></select></label>
  <label>{t("Format")} <select class="field" bind:value={format}><option value="png">PNG</option><option value="svg">SVG</option></select></label>
</div>
{#if hasMap && subject === "stage"}<label><input type="checkbox" bind:checked={withMap} /> {t("Regions above the stage")}</label>{/if}
{#if subject === "stage" || subject === "inside"}<label><input type="checkbox" bind:checked={withLogs} /> {subject === "stage" ? t("Logs below the stage") : t("Logs below the store")}</label>{/if}
{#if message}<p role="status">{message}</p>{/if}
<div class="button-row end">
  <button class="btn" type="button" title={t("A text for people who cannot see the picture")} onclick={() => void copyDescription()}>{t("Copy description")}</button>
  <button class="btn primary" type="button" disabled={!picture} onclick={() => void save()}>{t("Download picture")}</button>
</div>

<style>
  .preview {
    display: grid;
    aspect-ratio: 720 / 644;
    max-height: 46dvh;
    place-content: center;
  }

  img {
    width: auto;
    max-width: 100%;
    height: auto;
    max-height: 46dvh;
    border: 1px solid var(--line);
    border-radius: 0.55rem;
  }
</style>
