<!-- What happened until now, for another tool. -->
<script lang="ts">
  import { fromCore, msg, say, t, type Message } from "../../../i18n";
  import { readSeconds } from "../../../model/command/units";
  import { formatSeconds, joinSentences, toSentence } from "../../../model/words/format";
  import { exportData, type DataFormat } from "../../../source/export/exportData";
  import { onScreen } from "../../session/onScreen.svelte";
  import { download } from "../../widgets/download";

  const formats: readonly { readonly name: DataFormat; readonly label: Message; readonly file: string; readonly hint: Message }[] = [
    { name: "json", label: msg("Events as JSON Lines"), file: "jsonl", hint: msg("For scripts: one event per line.") },
    { name: "mermaid", label: msg("Sequence diagram for Mermaid"), file: "mmd", hint: msg("GitHub, GitLab and many editors show it. Heartbeats are left out.") },
    { name: "shiviz", label: msg("Log for ShiViz"), file: "shiviz.log", hint: msg("Shows which event could influence which.") },
    { name: "perfetto", label: msg("Trace for Perfetto"), file: "pftrace", hint: msg("Open it at ui.perfetto.dev, which is good for long runs.") },
    { name: "porcupine", label: msg("Client history for a browser"), file: "html", hint: msg("porcupine's page shows in which order the operations took effect.") },
    { name: "jepsen", label: msg("Client history as in Jepsen"), file: "edn", hint: msg("With faults and the real values, for a checker of your own.") },
    { name: "elle", label: msg("Client history for Elle"), file: "elle.edn", hint: msg("For its rw-register test.") },
    { name: "knossos", label: msg("Client history for Knossos"), file: "knossos.edn", hint: msg("For its multi-register model.") },
  ];

  const events = onScreen.knownEvents;
  const startMicros = events?.clusterAt(events.startSeq).timeMicros ?? 0;
  const nowMicros = onScreen.nowMicros;

  let chosen = $state(formats[0]);
  let fromText = $state(String(Math.floor(startMicros / 1000) / 1000));
  let working = $state.raw<AbortController | null>(null);
  let error = $state("");
  $effect(() => () => working?.abort());

  async function save(): Promise<void> {
    error = "";
    const frames = events?.encodeThrough(onScreen.seq);
    if (!frames) {
      error = t("The page no longer has the beginning of this run. Use “Export run” and {command} instead.", { command: "raftplay trace" });
      return;
    }
    const fromSeconds = readSeconds(fromText.trim() || "0");
    if (Number.isNaN(fromSeconds)) {
      error = t("Enter the time in seconds, such as 1.5.");
      return;
    }
    const { name, file } = chosen;
    const fromMicros = Math.max(0, Math.round(fromSeconds * 1e6) - startMicros);
    const controller = new AbortController();
    working = controller;
    try {
      const result = await exportData({ format: name, fromMicros, frames }, controller.signal);
      if (result.output) download(result.output as BlobPart, name === "porcupine" ? "text/html" : "application/octet-stream", `raftplay.${file}`);
      else error = joinSentences([toSentence(fromCore(result.failure)), !!result.fitsMicros && t("Begin later, or go to an earlier moment first.")]);
    } catch (thrown) {
      if (!controller.signal.aborted) error = t("The export did not work ({reason}). Try again.", { reason: thrown instanceof Error ? thrown.message : String(thrown) });
    } finally {
      working = null;
    }
  }
</script>

<div class="fields">
  <label class="wide">
    {t("Format")}
    <select class="field" bind:value={chosen} onchange={() => (error = "")}>
      {#each formats as format (format.name)}<option value={format}>{say(format.label)}</option>{/each}
    </select>
  </label>
  <p class="wide muted">{say(chosen.hint)}</p>
  <label class="half">{t("From (seconds)")} <input class="field" inputmode="decimal" autocomplete="off" bind:value={fromText} /></label>
</div>
<p class="muted">{t("The data ends at the moment that the page shows: {time}.", { time: formatSeconds(nowMicros) })}</p>
{#if error}<p class="bad" role="alert">{error}</p>{/if}
<div class="button-row end">
  {#if working}<button class="btn" type="button" onclick={() => working?.abort()}>{t("Cancel")}</button>{/if}
  <button class="btn primary" type="button" disabled={working !== null} onclick={() => void save()}>{working ? t("Exporting…") : t("Download data")}</button>
</div>
