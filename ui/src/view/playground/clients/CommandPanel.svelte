<script lang="ts">
  import { onDestroy, tick, untrack, type Snippet } from "svelte";
  import { catalog, msg, t } from "../../../i18n";
  import { waitCommand } from "../../../lesson/lesson";
  import { propose } from "../../../model/actions/builders";
  import { refusalReason, unsupportedReason } from "../../../model/actions/capabilities";
  import { joinableStores } from "../../../model/actions/joinCommand";
  import { workloadsAfter } from "../../../model/actions/workloadSettings";
  import { commandActions } from "../../../model/command/commandActions";
  import { limitsOf } from "../../../model/command/limitsOf";
  import type { CommandLimits, ParsedCommand } from "../../../model/command/parseCommand";
  import { onlyReads, routeCommand, type CommandTarget } from "../../../model/state/commandRouting";
  import type { Cluster } from "../../../model/state/state";
  import { storeName, describeWorkloads } from "../../../model/words/describe";
  import { joinSentences, toSentence, withFullStop } from "../../../model/words/format";
  import { suggestCommand } from "../../../model/command/suggestion";
  import type { RaftCommandRequest } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { loadAdvice } from "../../../source/staticSite";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { intervention } from "../../session/intervention.svelte";
  import { notices } from "../../session/notices.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";
  import { showRegion } from "../../session/showRegion";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import WholeFlags from "../../widgets/WholeFlags.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { whenIdle } from "../../widgets/whenIdle";
  import { takeFocus } from "../../widgets/takeFocus";
  import ClientButtons, { sendsByForm } from "./ClientButtons.svelte";
  import ReplyRow from "./ReplyRow.svelte";
  import ResponseList from "./ResponseList.svelte";

  interface Props {
    /** What stands beside the command line. */
    children: Snippet;
  }
  const { children }: Props = $props();

  let line = $state("");
  let error = $state("");
  /** The core's own words for the error, if it comes from there. */
  let failure = "";
  let confirmation = $state("");
  let history: string[] = [];
  let historyIndex = 0;
  let draft = "";
  /** What the page has typed for the user to complete. */
  let begun = "";
  /** Increases whenever the line changes. */
  let edits = 0;
  /** The value of edits for the line that waits for its outcome. */
  let submitted = -1;
  /** The command that a refused line probably means. */
  let offer = $state("");
  let input: HTMLInputElement;
  /** The command parser is loaded when the user is about to type. */
  let parser = $state.raw<typeof import("../../../model/command/commandLine") | null>(null);

  const enabled = $derived(onScreen.can(Capability.READ));
  const { activity } = contributions;
  // The activity's signal would not do: to open a run's file enters the same activity again, and this panel stays.
  let isDestroyed = false;
  onDestroy(() => (isDestroyed = true));
  const hasLeft = (): boolean => isDestroyed || contributions.activity !== activity;
  const listsCommands = $derived(arrangement.reference === "commands");
  const cluster = $derived(chosenRun.cluster);
  const limitsIn = (cluster: Cluster): CommandLimits => ({
    ...limitsOf(cluster, onScreen.hello),
    regionSelected: onScreen.regionId,
    storesMax: onScreen.storesMax,
    joinable: joinableStores(onScreen.hello, contributions.of("owners") !== undefined),
    can: onScreen.can,
  });
  const limits = $derived(limitsIn(cluster));
  const severalRegions = $derived(chosenRun.regions.length > 1);
  /** Where the current line would be sent. An incomplete line counts as a command without a key. */
  const target = $derived.by((): CommandTarget => {
    const parsed = severalRegions && line.trim() !== "" ? parser?.parseCommand(line, limits) : null;
    const target = parsed?.kind === "propose" ? routeToRegion(parsed.regionId, parsed.request) : routeToRegion(0);
    return parsed?.kind === "propose" && parsed.storeId > 0 ? { ...target, storeId: parsed.storeId } : target;
  });
  const candidates = $derived(offer || line === "" ? [] : parser?.completeCommand(line, limits).slice(0, 8) ?? []);

  /** Resolves with null if the user has left meanwhile: a command is meant for the place where it was typed. */
  async function loadParser(): Promise<typeof parser> {
    try {
      parser ??= await import("../../../model/command/commandLine");
    } catch {
      error = joinSentences([t("A part of the page could not be loaded, so nothing was sent."), loadAdvice()]);
    }
    return hasLeft() ? null : parser;
  }

  $effect(() => {
    void intervention.generation;
    void catalog();
    intervention.latest = null;
    error = confirmation = offer = "";
  });

  // What a step or a menu has done is newer than anything that was said about the line.
  $effect(() => {
    if (intervention.latest) error = confirmation = offer = "";
  });

  $effect(() => {
    if (onScreen.condition.kind !== "running") return;
    return whenIdle(() => void import("../../../model/command/commandLine").catch(() => {}));
  });

  // Some steps of lessons have the command ready.
  $effect(() => {
    const { typed } = contributions.focus;
    if (typed) untrack(() => beginCommand(typed));
  });

  export function focus(): void {
    input.focus();
    input.select();
  }

  /** Starts a command for the user to complete. */
  export function beginCommand(text: string, hint = ""): void {
    // ↑ brings back what the user had typed.
    if (line !== begun) addToHistory(line.trim());
    edit((begun = text));
    error = "";
    confirmation = hint;
    takeFocus(input);
    // With a hint, the last word is only a suggestion.
    if (hint) void tick().then(() => input.setSelectionRange(text.lastIndexOf(" ") + 1 || text.length, text.length));
  }

  /** Sends an example from the help. One that would change a real cluster waits for Enter, because there is no way back. */
  export async function tryExample(text: string): Promise<void> {
    const parsed = (await loadParser())?.parseCommand(text, limits);
    if (hasLeft()) return;
    if (onScreen.isSimulated || (parsed?.kind === "propose" && onlyReads(parsed.request))) return sendLine(text);
    edit(text);
    error = confirmation = begun = "";
    offer = text;
    input.focus();
  }

  /** Sends a command that the page has put together, as if it were typed. */
  function sendLine(text: string): Promise<void> {
    addToHistory(text);
    return run(text);
  }

  /** Says in the words of the command what the latest action has done. */
  function confirmAction(words: string): void {
    intervention.latest &&= { ...intervention.latest, words };
  }

  /** The region and the store to which a command without its own address is sent. */
  function routeToRegion(regionId: number, request: RaftCommandRequest | null = null): CommandTarget {
    return routeCommand(cluster, chosenRun.regions, request, regionId, onScreen.regionId);
  }

  /** Reports whether the source has a capability, and otherwise says so. */
  function supports(capability: Capability): boolean {
    if (onScreen.can(capability)) return true;
    error = toSentence(unsupportedReason(capability));
    return false;
  }

  /** Each run reads the line for itself, so "loss 5%" leaves its other settings as they are. */
  function sendActions(text: string, parsed: ParsedCommand): Promise<boolean> {
    const actionsIn = (run: Cluster) => {
      const there = run === cluster ? parsed : parser!.parseCommand(text, limitsIn(run));
      // If the line is invalid there, that run's core says why.
      return commandActions(there.kind === "invalid" ? parsed : there, run, onScreen.regionId);
    };
    return showOutcome(commands.actAsNeeded(actionsIn));
  }

  async function sendProposal(text: string, parsed: Extract<ParsedCommand, { kind: "propose" }>): Promise<void> {
    if (parsed.request.admin && !supports(Capability.CHANGE_REGIONS)) return;
    const { regionId } = routeToRegion(parsed.regionId, parsed.request);
    // Show the region that the command is for, unless only a compared run has it.
    if (regionId !== onScreen.regionId && onScreen.regions.some(({ id }) => id === regionId)) {
      showRegion(regionId);
      confirmation = t("Now showing region {region}.", { region: regionId });
    }
    await sendActions(text, parsed);
  }

  const Advice = $derived(contributions.of("advice"));
  const suggestion = $derived(
    contributions.activity.ownsRun && onScreen.playing && !error && !Advice ? suggestCommand(chosenRun.cluster, chosenRun.eventLog, onScreen.regionId, onScreen.nowMicros) : null,
  );

  /** The line stays until it is accepted, but is selected, so that whatever is typed next takes its place. */
  async function submit(): Promise<void> {
    if (submitted === edits) return;
    const text = line.trim();
    if (line !== begun) input.select();
    const sent = (submitted = edits);
    addToHistory(text);
    // What is typed before the cluster is there waits for it.
    await onScreen.loaded();
    await activity.begun;
    await run((await loadParser())?.withValue(text, limits, begun) || text);
    if (sent !== edits || hasLeft()) return;
    submitted = -1;
    if (error) offer = parser?.nearestCommand(text, limits, failure, begun) ?? "";
    else line = begun = "";
  }

  async function takeOffer(): Promise<void> {
    edit(offer);
    await tick();
    await submit();
  }

  async function run(text: string): Promise<void> {
    error = confirmation = offer = "";
    intervention.latest = null;
    if (contributions.focus.step?.task && text.toLowerCase() === waitCommand) return playback.play();
    const parsed = (await loadParser())?.parseCommand(text, limits);
    if (!parsed) return;
    switch (parsed.kind) {
      case "invalid":
        error = parsed.sentence;
        return;
      case "help":
        panels.showReference("commands");
        break;
      case "changeRule": {
        const part = await import("../rules/changeRules").catch(() => null);
        if (hasLeft()) return;
        error = part ? await part.changeRule(parsed.change, true) : t("A part of the page could not be loaded. {advice}", { advice: loadAdvice() });
        if (error) return;
        break;
      }
      case "find": {
        if (!contributions.offersSearch) {
          error = t("A search is possible only in the playground.");
          return;
        }
        const part = await import("../find/finder.svelte").catch(() => null);
        if (hasLeft()) return;
        if (part) await showOutcome(part.finder.findCondition(parsed.text, parsed.condition));
        else error = t("A part of the page could not be loaded. {advice}", { advice: loadAdvice() });
        break;
      }
      case "clients":
        await setClients(text, parsed);
        break;
      case "recover":
        if (supports(Capability.CHECK_RECOVERY)) dialogs.recovery = true;
        break;
      case "until":
        if (!supports(Capability.WATCH)) return;
        if (chosenRun.isOther) {
          error = t("Conditions are only checked in this run, not in the other one.");
          return;
        }
        await showOutcome(playback.pauseWhen(parsed.text, parsed.once, parsed.condition));
        break;
      case "act":
        for (const action of [parsed.action, ...parsed.followUps]) {
          const refusal = refusalReason(action, onScreen.can);
          if (refusal) {
            error = t("Nothing was done: {refusal}.", { refusal });
            return;
          }
        }
        if (!(await sendActions(text, parsed))) return;
        confirmAction(beginsWithName(parsed.description) ? withFullStop(parsed.description) : toSentence(parsed.description));
        break;
      case "propose":
        await sendProposal(text, parsed);
        break;
    }
  }

  /** Changes the number of workload clients. */
  async function setClients(text: string, parsed: Extract<ParsedCommand, { kind: "clients" }>): Promise<void> {
    if (!supports(Capability.WORKLOADS)) return;
    const next = workloadsAfter(parsed, cluster.config?.workloads ?? []);
    if (!(await sendActions(text, parsed))) return;
    confirmAction(t("Load: {workloads}.", { workloads: describeWorkloads(next) }));
  }

  /** The core's reason for a refusal is shown below the command line. Resolves with true if there is something to confirm. */
  async function showOutcome(acting: Promise<number | null>): Promise<boolean> {
    const { generation } = intervention;
    const isDone = (await acting) !== null;
    // A lesson may have restarted its task, or gone to another step, before the reply came.
    const isOutdated = generation !== intervention.generation;
    if (isDone) return !isOutdated;
    if (hasLeft()) return false;
    const refusal = notices.takeRefusal();
    if (refusal && isOutdated) return false;
    error = refusal?.sentence ?? contributions.words.noResponse;
    failure = refusal?.failure ?? "";
    return false;
  }

  function addToHistory(text: string): void {
    if (text && history[history.length - 1] !== text) history.push(text);
    historyIndex = history.length;
  }

  function edit(text: string): void {
    line = text;
    edits++;
    offer = "";
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key === "Enter" && event.repeat) {
      event.preventDefault();
    } else if (event.key === "ArrowUp" && historyIndex > 0) {
      event.preventDefault();
      if (historyIndex === history.length) draft = line;
      edit(history[--historyIndex]);
    } else if (event.key === "ArrowDown" && historyIndex < history.length) {
      event.preventDefault();
      historyIndex++;
      edit(historyIndex === history.length ? draft : history[historyIndex]);
    } else if (event.key === "ArrowRight" && candidates.length > 0 && input.selectionStart === line.length) {
      event.preventDefault();
      complete(candidates[0]);
    } else if (event.key === "Escape") {
      if (listsCommands) panels.closeDetails();
      else input.blur();
    }
  }

  function complete(name: string): void {
    edit(`${line.replace(/\S*$/, name)} `);
    input.focus();
  }

  /** A store's name keeps its case. */
  const beginsWithName = (text: string): boolean => chosenRun.cluster.stores.some(({ name }) => name && text.startsWith(`${name} `));
</script>

{#snippet offered()}
  <Rich message={msg("Press Enter to send {command}")}>{#snippet command()}<button translate="no" class="as-link mono" type="button" onclick={takeOffer}>{offer}</button>{/snippet}</Rich>
{/snippet}

<section aria-label={t("Client")} class={["client", { guided: contributions.activity.guided }]}>
  <div class={["row", { several: severalRegions }]} style:--digits={String(target.regionId).length}>
    <form
      onsubmit={(event) => {
        event.preventDefault();
        void (offer ? takeOffer() : submit());
      }}
    >
      {#if sendsByForm()}<ClientButtons />{/if}
      <div class="line">
        {#if candidates.length > 0}
          <p class="candidates" translate="no">
            {#each candidates as name, at (name)}
              <button class="as-link mono" type="button" tabindex="-1" onclick={() => complete(name)}>{name}</button>{at === 0 ? " →" : ""}
            {/each}
          </p>
        {/if}
        <input
          bind:this={input}
          bind:value={() => line, edit}
          class="field mono"
          type="text"
          aria-label={t("Command")}
          aria-describedby="command-target{error ? ' command-wrong' : ''}"
          aria-invalid={error !== ""}
          placeholder="put city Kyoto"
          autocomplete="off"
          autocapitalize="off"
          autocorrect="off"
          spellcheck="false"
          disabled={!enabled && !(activity.ownsRun && onScreen.condition.kind === "loading")}
          onfocus={() => void loadParser()}
          {onkeydown}
        />
        <span id="command-target" class="target mono" title={t("The store that receives the command. To choose another, begin with @S2 or #2")}
          >{#if target.storeId > 0}→ {severalRegions ? `#${target.regionId} ` : ""}{storeName(target.storeId)}{/if}</span
        >
      </div>
    </form>
    {@render children()}
  </div>
  <ReplyRow {error}>
    {#if error}
      <p id="command-wrong" class="needs-user" {@attach (element) => element.scrollIntoView({ block: "nearest" })}>
        <span class="bad" role="alert"><WholeFlags text={error} /></span>
        <span class="muted offer" aria-live="polite">{#if offer}{@render offered()}{/if}</span>
      </p>
    {:else if offer}
      <p class="muted offer needs-user">{@render offered()}</p>
    {:else if confirmation}
      <p class="muted">{confirmation}</p>
    {:else if Advice}
      <Advice />
    {:else}
      <LazyComponent wanted={intervention.latest !== null || (sendsByForm() && !onScreen.playing)} load={() => import("./Outcome.svelte")}>
        {#snippet children(Outcome)}<Outcome intervention={intervention.latest} />{/snippet}
      </LazyComponent>
    {/if}
    <ResponseList {enabled} message={error || confirmation || intervention.latest} route={routeToRegion} onsend={(storeId, request) => void showOutcome(commands.act(propose(storeId, request)))} />
    {#if suggestion}
      {const { sentence, command } = $derived(suggestion)}
      <p class="muted suggestion"><Rich message={msg("Try this: {advice}")}>{#snippet advice()}<button  class="as-link" type="button" translate={sentence.includes(command) ? "no" : "yes"} title={command} onclick={() => sendLine(command)}>{sentence}</button>{/snippet}</Rich></p>
    {/if}
  </ReplyRow>
</section>
<LazyComponent stays wanted={dialogs.send !== null} load={() => import("./SendDialog.svelte")}>
  {#snippet children(SendDialog)}<SendDialog {limits} onsend={(text) => void sendLine(text)} />{/snippet}
</LazyComponent>

<style>
  section {
    display: flex;
    flex-direction: column-reverse;
    container: client / inline-size;
    border-top: 1px solid var(--line);
    background: var(--panel);
  }

  .row,
  form {
    display: flex;
    align-items: center;
    gap: 0.15rem 0.3rem;
    min-width: 0;

    > :global(.btn) {
      padding-inline: 0.5rem;
    }
  }

  .row {
    padding: 0 0.5rem 0.3rem;
  }

  form {
    flex: 1;
  }

  .line {
    position: relative;
    flex: 1;
    min-width: 0;
  }

  .line input {
    padding-right: 3.6rem;
    outline-offset: -1px;
  }

  #command-wrong {
    scroll-margin-bottom: var(--covered-height, 0);
  }

  /* A refused command is selected, and must stay readable. */
  .line input::selection {
    background: var(--focus);
    color: var(--on-focus);
  }

  .several .line input {
    padding-right: calc(4.6rem + var(--digits) * 0.6rem);
  }

  .target {
    position: absolute;
    right: 0.7rem;
    top: 50%;
    translate: 0 -50%;
    color: var(--muted);
  }

  .offer {
    display: block;
    overflow-wrap: anywhere;
  }

  :global(.sheets) .offer {
    --touch-height: 0;
  }

  .suggestion {
    grid-column-end: -1;
  }

  /* With larger text, the buttons would leave a phone no command line. */
  @media (max-width: 480px) {
    .row {
      padding: 0 0.25rem 0.15rem;
    }

    .row :global(:is(.btn, .quiet)) {
      padding-inline: 0.3rem;
      font-size: 12px;
    }
  }

  /* On a phone, a lesson's card must not cover the command line. */
  :global(.stacked) .guided {
    flex-direction: column;
    padding-top: 0.3rem;
  }

  .candidates {
    position: absolute;
    z-index: 4;
    bottom: calc(100% + 0.3rem);
    right: 0;
    display: flex;
    flex-wrap: wrap;
    gap: 0.3rem 0.7rem;
    width: max-content;
    max-width: min(26rem, calc(100vw - 2rem));
    padding: 0.35rem 0.65rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.55rem;
    background: var(--raised);
    color: var(--muted);
  }
</style>
