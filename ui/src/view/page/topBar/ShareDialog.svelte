<script lang="ts">
  import { tick, untrack } from "svelte";
  import { msg, t, tc } from "../../../i18n";
  import { joinSentences } from "../../../model/words/format";
  import type { Run } from "../../../pb/sessionpb/v1/run_pb";
  import { noteCharactersMax, withNote } from "../../../source/runs/runNote";
  import { encodeShareLink, offeredLink } from "../../../source/runs/shareLink";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { saveRunFile } from "../../widgets/saveRunFile";
  import ExportAnimation from "../../tools/export/ExportAnimation.svelte";
  import ExportData from "../../tools/export/ExportData.svelte";
  import ExportPicture from "../../tools/export/ExportPicture.svelte";
  import type { StageComponent } from "../../tools/export/stageFigure.svelte";
  import { withInside } from "../../../model/navigation/route";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { address } from "../../session/navigation/address";
  import { openFiles } from "../../session/navigation/openFiles";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { runs } from "../../session/runs";
  import { reportMissingPart } from "../../session/shell/controls.svelte";
  import CopyField from "../../widgets/CopyField.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import Rich from "../../widgets/Rich.svelte";

  const { Stage }: { Stage: StageComponent } = $props();

  const hasLink = $derived(onScreen.capabilities.has(Capability.EXPORT_RUN));
  const parts = $derived([...(hasLink ? (["link"] as const) : []), "picture", ...(onScreen.seq > 0 && onScreen.knownEvents ? (["animation", "data"] as const) : [])] as const);
  let part = $state<(typeof parts)[number]>("link");
  const partNames = $derived({ link: tc("address", "Link"), picture: t("Picture"), animation: t("Animation"), data: t("Data") });
  let run = $state.raw<Run | null>(null);
  let note = $state("");
  let link = $state("");
  let hash = $state("");
  let error = $state("");

  // The run is paused while the dialog is open.
  $effect(() => (dialogs.share ? untrack(() => playback.pauseForNow()) : undefined));
  $effect(() => {
    if (dialogs.share) untrack(() => void load());
  });

  async function load(): Promise<void> {
    run = null;
    note = link = hash = error = "";
    part = parts[0];
    if (!hasLink) return;
    const exported = await runs.exportRun();
    if (!exported) {
      error = t("The run cannot be shared, because the simulation is not running.");
      return;
    }
    await share(exported);
    hash = await runs.hash();
  }

  async function share(shared: Run): Promise<void> {
    run = shared;
    const offered = await offeredLink(encodeShareLink(shared), (encoded) => address.with(withInside(encoded, sharedSelection.opened)));
    if (run !== shared) return;
    link = offered;
    error = offered ? "" : t("This run is too large for a link. Export it as a file instead.");
  }

  function save(): void {
    if (run) saveRunFile(run, note);
  }

  async function makeLesson(): Promise<void> {
    const editor = await import("../../learning/editor/openEditor").catch(reportMissingPart);
    dialogs.share = false;
    // The dialog lets the run play on when it closes.
    await tick();
    await editor?.makeLesson();
  }

  async function importRun(input: HTMLInputElement): Promise<void> {
    const file = input.files?.[0];
    if (!file) return;
    // The same file can be chosen again once it is repaired.
    input.value = error = "";
    const refusal = await openFiles([file], true);
    if (refusal) error = joinSentences([refusal, t("Your current run continues.")]);
  }
</script>

<Dialog bind:open={dialogs.share} title={hasLink ? t("Share this run") : t("Export")}>
  <fieldset class="parts">
    <legend class="visually-hidden">{t("What to share")}</legend>
    {#each parts as name (name)}
      <label class="btn"><input class="visually-hidden" type="radio" name="share-part" checked={part === name} onchange={() => (part = name)} />{partNames[name]}</label>
    {/each}
  </fieldset>
  {#if part === "picture"}
    <div class="part"><ExportPicture {Stage} /></div>
  {:else if part === "animation"}
    <div class="part"><ExportAnimation {Stage} /></div>
  {:else if part === "data"}
    <div class="part"><ExportData /></div>
  {:else}
    <CopyField label={partNames.link} text={link} action={t("Copy link")} isPrimary />
    {#if error}<p class="bad" role="alert">{error}</p>{/if}
    <p class="muted">
      {t("The link contains the seed, the configuration and all your actions. Everyone who opens it sees exactly the same run up to this event.")}
    </p>
    <label for="share-note">{t("Note (optional)")}</label>
    <input
      id="share-note"
      class="field"
      maxlength={noteCharactersMax}
      placeholder={t("Look at S3")}
      disabled={!run}
      bind:value={note}
      oninput={() => run && void share(withNote(run, note))}
    />
    <div class="button-row">
      <button class="btn" type="button" disabled={!run} onclick={save}>{t("Export run")}</button>
      <label class="btn file">
        {t("Import run…")}
        <input type="file" onchange={(e) => void importRun(e.currentTarget)} />
      </label>
      {#if contributions.activity.ownsRun && !contributions.of("follows")}
        <button class="btn" type="button" disabled={!run} onclick={makeLesson}>{t("Make a lesson")}</button>
      {/if}
    </div>
    <details>
      <summary>{t("Check that two runs are identical")}</summary>
      <dl>
        <dt class="muted">{t("Hash of the run")}</dt>
        <dd class="mono" data-testid="run-hash">{hash || "…"}</dd>
        <dt class="muted">{t("Actions")}</dt>
        <dd class="mono">{run?.actions.length ?? 0}</dd>
      </dl>
      <p class="muted"><Rich message={msg("Runs with the same hash are identical. <code>raftplay sim run --actions FILE</code> prints the hash of an exported run.")} /></p>
    </details>
  {/if}
</Dialog>

<style>
  .part {
    display: contents;
  }

  .part :global(.fields) {
    display: grid;
    grid-template-columns: repeat(6, 1fr);
    gap: 0.8rem;
  }

  .part :global(.fields > *) {
    display: grid;
    grid-column: span 2;
    align-content: start;
    gap: 0.3rem;
    min-width: 0;
  }

  .part :global(.fields > .half) {
    grid-column: span 3;
  }

  .part :global(.fields > .wide) {
    grid-column: 1 / -1;
  }

  .parts {
    display: grid;
    grid-auto-columns: 1fr;
    grid-auto-flow: column;
    gap: 0.3rem;
  }

  .parts label {
    position: relative;
    cursor: pointer;
  }

  .parts label:has(:checked) {
    border-color: var(--focus);
    background: var(--hover);
  }

  summary {
    width: fit-content;
    color: var(--muted);
    cursor: pointer;
  }

  dl {
    margin-block: 0.6rem;
    display: grid;
    grid-template-columns: 8.5rem 1fr;
    row-gap: 0.3rem;
  }

  dd {
    overflow-wrap: anywhere;
  }

  .file {
    position: relative;
    cursor: pointer;
  }

  .file:focus-within {
    outline: 2px solid var(--focus);
    outline-offset: 2px;
  }

  .file input {
    position: absolute;
    inset: 0;
    opacity: 0;
    cursor: pointer;
  }
</style>
