<!-- A bar with the state of the class, and the dialog to open or join one. -->
<script lang="ts" module>
  export { classroom } from "./classroom.svelte";
</script>

<script lang="ts">
  import { fromCore, t, tc, tn } from "../../i18n";
  import { learn } from "../learn/learn.svelte";
  import { presenting } from "../navigation/presenting.svelte";
  import { extensions } from "../session/extensions";
  import Dialog from "../widgets/Dialog.svelte";
  import { byHand } from "./byHand.svelte";
  import { classroom } from "./classroom.svelte";
  import ClusterControls from "./ClusterControls.svelte";
  import ConfirmButton from "./ConfirmButton.svelte";
  import { device } from "./device.svelte";
  import DeviceCard from "./DeviceCard.svelte";
  import DownloadVotes from "./DownloadVotes.svelte";
  import { following } from "./follow.svelte";
  import Invitation from "./Invitation.svelte";
  import OwnQuestion from "./OwnQuestion.svelte";
  import { openShown, sharedFile } from "./shownSource.svelte";
  import SlideStatus from "./SlideStatus.svelte";
  import StudentName from "./StudentName.svelte";
  import { teaching } from "./teach.svelte";
  import Timer from "./Timer.svelte";
  import Tools from "./Tools.svelte";
  import { openToolsWindow } from "./toolsWindow";
  import { versionNotice } from "./versions";
  import { toSentence } from "../../model/words/format";

  let code = $state("");
  let toolsOpen = $state(false);
  // Its controls are in the bar.
  $effect(() => {
    if (classroom.clusters) toolsOpen = false;
  });
  // The code of this class is of no use when it has ended.
  $effect(() => {
    if (classroom.connected) code = "";
  });
  const { teaches, question, counts } = $derived(classroom);
  const refusal = $derived(toSentence(fromCore(classroom.failure)) || classroom.connectionProblem);

  teaching.start();
  following.start();
  device.start(DeviceCard);
  byHand.start();

  // The lesson's card shows the votes next to the answers.
  $effect(() => {
    const asked = question && learn.player && question.id === `${learn.name}/${learn.player.stepIndex}` ? question : null;
    const results = asked?.results ?? [];
    if (classroom.follows && classroom.shown) {
      learn.classVote = { follows: true, open: asked?.open ?? false, chosen: classroom.vote, results, choose: (answer) => classroom.choose(answer) };
    } else learn.classVote = teaches ? { follows: false, open: false, chosen: -1, results, choose: () => {} } : null;
  });

  $effect(() => {
    if (!classroom.role) return;
    return extensions.use({
      slideStatus: teaches ? SlideStatus : Timer,
      get slideQuestion() {
        return question?.own && OwnQuestion;
      },
      forward,
    });
  });

  /** In Present, Forward first shows the votes, and then ends a question of the teacher's own. */
  function forward(): boolean {
    if (!teaches || !classroom.connected || !question || (!question.own && counts.voted === 0)) return false;
    if (question.open) classroom.send({ reveal: true });
    else if (byHand.ready) void byHand.answer();
    else if (question.own) classroom.ask(null, 0);
    return question.open || Boolean(question.own);
  }

  function open({ currentTarget }: MouseEvent & { currentTarget: Element }): void {
    // This button is about to disappear with the focus.
    currentTarget.closest("dialog")?.querySelector("button")?.focus();
    classroom.open();
  }

  $effect(() => {
    if (classroom.dialogOpen && !classroom.role) void classroom.findClosedClass();
  });

  /** The lesson opens first, so that the class stays where it is. */
  async function continueClass(): Promise<void> {
    const saved = classroom.closedClass!;
    if (saved.step) await openShown(saved.step);
    classroom.resume(saved);
  }

  function join(event: SubmitEvent): void {
    event.preventDefault();
    if (code.trim()) classroom.join(code);
  }
</script>

{#if classroom.role}
  <section class="page-bar raised" aria-label={t("Class")}>
    {#if !classroom.connected}
      <span role="status">{(!classroom.dialogOpen && classroom.connectionProblem) || t("Connecting…")}</span>
    {:else if teaches}
      <button class="btn" type="button" aria-haspopup="dialog" onclick={() => (classroom.dialogOpen = true)}>{t("Code {code}", { code: classroom.code })}</button>
      <span>{tn(counts.devices, "{count} device", "{count} devices")}</span>
    {/if}
    {#if teaches}<ClusterControls />{/if}
    {#if teaches && classroom.connected}
      {#if question && (question.own || !classroom.clusters)}
        <span role="status">{tn(counts.voted, "{count} has answered", "{count} have answered")}</span>
        {#if question.open}
          <button class="btn primary" type="button" onclick={() => classroom.send({ reveal: true })}>{t("Show the answers")}</button>
        {:else if question.results.length < 2}
          <button class="btn" type="button" onclick={() => classroom.send({ again: true })}>{t("Vote again")}</button>
        {/if}
        {#if byHand.ready}<button class="btn primary" type="button" onclick={() => void byHand.answer()}>{t("Answer as most have")}</button>{/if}
      {/if}
      <Timer />
      {#if sharedFile.needsConsent && !classroom.clusters}
        <span role="status">{learn.file ? t("Your class does not see this lesson") : t("Your class does not see this recording")}</span>
        <button class="btn" type="button" onclick={() => sharedFile.consent()}>{t("Show it to the class")}</button>
      {:else if teaching.unseen}<span class="bad" role="status">{teaching.unseen}</span>
      {/if}
    {:else if classroom.connected}
      {#if classroom.clusters}
        <span role="status">{classroom.clusters.clusters.length > 0 ? t("Your class is a cluster") : t("Your class becomes a cluster")}</span>
      {:else if classroom.away}
        <span role="status">{t("Only you see this")}</span>
        <button class="btn primary" type="button" onclick={() => void following.back()}>{t("Back to class")}</button>
      {:else if classroom.clustersElsewhere}
        <span role="status">{t("Your class is a cluster now, but this device is connected to another server: watch your teacher’s screen.")}</span>
      {:else if classroom.shown && "live" in classroom.shown && !classroom.live}
        <span role="status">{t("Your teacher shows a live cluster, but this device is connected to another server: watch your teacher’s screen.")}</span>
      {:else if classroom.shown}
        <span role="status">{t("Following your teacher")}</span>
        {#if !classroom.rules.locked}<button class="btn" type="button" onclick={() => (classroom.away = true)}>{t("Try it yourself")}</button>{/if}
      {:else}
        <span role="status">{t("You are in class {code}. Your teacher has not started yet.", { code: classroom.code })}</span>
      {/if}
      <Timer />
      {#if classroom.clusters || classroom.rules.ownNames}<StudentName />{/if}
    {/if}
    <div class="end">
      {#if teaches}
        <button class="btn" type="button" aria-haspopup="dialog" onclick={() => (toolsOpen = true)}>{t("Tools")}</button>
        <ConfirmButton label={t("End the class")} yes={t("End it")} onconfirm={() => classroom.leave()}>
          <p>
            {classroom.connected ? t("Everybody leaves the class.") : t("The class cannot be reached, so it ends for your students in ten minutes.")}
            {#if classroom.clusters?.clusters.length}{t("The stores on their devices are deleted.")}{/if}
            {#if counts.questions}{tn(counts.questions, "The votes on {count} question are deleted, unless you download them first.", "The votes on {count} questions are deleted, unless you download them first.")}{/if}
          </p>
          {#if counts.questions}<DownloadVotes />{/if}
        </ConfirmButton>
      {:else}
        <button class="btn" type="button" onclick={() => classroom.leave()}>{tc("a class", "Leave")}</button>
      {/if}
    </div>
    {#if classroom.teacherHasOtherVersion}<span class="version" role="status">{versionNotice()}</span>{/if}
  </section>
  {#if question?.own && !presenting.isOn}<OwnQuestion />{/if}
{/if}

<Dialog bind:open={toolsOpen} title={t("Tools")}>
  <Tools />
  <div><button class="as-link" type="button" onclick={() => (toolsOpen = !openToolsWindow())}>{t("Open them in a window that only you see")}</button></div>
</Dialog>

<Dialog bind:open={classroom.dialogOpen} title={teaches && classroom.code ? t("Join the class") : t("Classroom")}>
  {#if teaches}
    {#if classroom.code}<Invitation code={classroom.code} addresses={classroom.addresses} />{/if}
    <p role="status" class:bad={classroom.connectionProblem}>{classroom.connected ? tn(counts.devices, "{count} device in the class", "{count} devices in the class") : classroom.connectionProblem || t("Connecting…")}</p>
  {:else}
    <form onsubmit={join}>
      <label for="class-code">{t("The code that your teacher shows")}</label>
      <div class="button-row">
        <!-- svelte-ignore a11y_autofocus -->
        <input autofocus id="class-code" class="field" bind:value={code} autocomplete="off" autocapitalize="characters" spellcheck="false" />
        <button class="btn primary" type="submit">{t("Join")}</button>
      </div>
      {#if refusal}<p class="bad" role="alert">{refusal}</p>{/if}
    </form>
    <p class="muted">{t("Do you teach? Your students see what you show, on their own devices, and vote on the questions of lessons.")}</p>
    <div class="button-row">
      <button class="btn" type="button" onclick={open}>{t("Open a class")}</button>
      {#if classroom.closedClass}<button class="btn" type="button" onclick={continueClass}>{t("Continue your class {code}", { code: classroom.closedClass.code })}</button>{/if}
    </div>
  {/if}
</Dialog>

<style>
  .end {
    display: flex;
    gap: 0.5rem;
    margin-left: auto;
  }

  .version {
    flex-basis: 100%;
  }

  form {
    display: grid;
    gap: 0.5rem;
  }

  .field {
    width: 9rem;
    font: 1.4rem/1.3 var(--mono);
    letter-spacing: 0.15em;
    text-transform: uppercase;
  }
</style>
