<!-- A badge with the state of the class, and the dialog to open or join one. -->
<script lang="ts" module>
  export { default as ClassNotices } from "./ClassNotices.svelte";
  export { default as QuestionBelowStage } from "./QuestionBelowStage.svelte";
  export { classroom } from "./classroom.svelte";
</script>

<script lang="ts">
  import { fromCore, t, tc, tn } from "../../../i18n";
  import { learn } from "../lessons/learn.svelte";
  import { router } from "../../session/navigation/router.svelte";
  import { extensions } from "../../session/extensions";
  import StorageNote from "../../session/shell/StorageNote.svelte";
  import Badge from "../../widgets/Badge.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { byHand } from "./byHand.svelte";
  import { classroom } from "./classroom.svelte";
  import ConfirmButton from "../../widgets/ConfirmButton.svelte";
  import { device } from "./device.svelte";
  import DeviceCard from "./DeviceCard.svelte";
  import DownloadVotes from "./DownloadVotes.svelte";
  import { following } from "./follow.svelte";
  import Invitation from "./Invitation.svelte";
  import KeptVotes from "./KeptVotes.svelte";
  import OwnQuestion from "./OwnQuestion.svelte";
  import RememberMe from "./RememberMe.svelte";
  import SlideStatus from "./SlideStatus.svelte";
  import StudentName from "./StudentName.svelte";
  import { teaching } from "./teach.svelte";
  import Timer from "./Timer.svelte";
  import Tools from "./Tools.svelte";
  import { openToolsWindow } from "./toolsWindow";
  import { joinFacts, toSentence } from "../../../model/words/format";
  import { whyNotFollowing } from "./whyNotFollowing";

  let code = $state("");
  let toolsOpen = $state(false);
  // Its controls are among the notices.
  $effect(() => {
    if (classroom.clusters) toolsOpen = false;
  });
  // The code of this class is of no use when it has ended.
  $effect(() => {
    if (classroom.connected) code = "";
  });
  const { teaches, question, counts, votes } = $derived(classroom);
  const refusal = $derived(toSentence(fromCore(classroom.failure)) || classroom.connectionProblem);

  let showsDetails = $state(false);
  $effect(() => {
    if (!classroom.role) showsDetails = false;
  });
  const isFollowing = $derived(whyNotFollowing() === "");
  const label = $derived.by(() => {
    if (!classroom.connected) return t("Connecting…");
    const name = t("Code {code}", { code: classroom.code });
    if (teaches) return joinFacts([name, tn(counts.devices, "{count} device", "{count} devices")]);
    if (classroom.clusters) return classroom.clusters.clusters.length > 0 ? t("Your class is a cluster") : t("Your class becomes a cluster");
    if (classroom.away) return t("Only you see this");
    return isFollowing ? t("Following your teacher") : name;
  });

  teaching.start();
  following.start();
  device.start(DeviceCard);
  byHand.start();

  // The lesson's card shows the votes next to the answers.
  $effect(() => {
    const asked = question && learn.player && question.id === `${learn.name}/${learn.player.stepIndex}` ? question : null;
    const follows = classroom.follows && classroom.shown !== null;
    const classVote = {
      follows,
      isInterrupted: Boolean(question?.own),
      open: follows && asked?.open === true,
      chosen: asked ? classroom.vote : [],
      results: asked?.results ?? [],
      voters: asked?.voters,
      choose: (answers: readonly number[]): void => void (asked && classroom.choose(answers)),
    };
    learn.classVote = follows || teaches ? classVote : null;
  });

  $effect(() => {
    if (!classroom.role) return;
    return extensions.use({
      slideStatus: teaches ? SlideStatus : Timer,
      get isAsking() {
        return Boolean(question?.own && question.open);
      },
      get slideQuestion() {
        return question?.own && OwnQuestion;
      },
      forward,
    });
  });

  /** In Present, Forward first shows the votes, then the right answers, and then ends a question of the teacher's own. */
  function forward(): boolean {
    if (!teaches || !classroom.connected || !question || (!question.own && counts.voted === 0)) return false;
    if (question.open) classroom.send({ reveal: true });
    else if (byHand.ready) void byHand.answer();
    else if (classroom.hiddenRight.length > 0) classroom.revealRight();
    else if (question.own) classroom.endQuestion();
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
    const { step } = saved;
    if (step?.lesson !== undefined) {
      const name = step.file ? "" : step.lesson;
      const link = saved.notes?.lessonLink;
      await router.navigate({ kind: "learn", name, step: step.step, file: step.file, link }, { led: true });
    }
    classroom.resume(saved);
  }

  function join(event: SubmitEvent): void {
    event.preventDefault();
    if (code.trim()) classroom.join(code);
  }
</script>

{#snippet invitation()}
  {#if classroom.code}<Invitation code={classroom.code} addresses={classroom.addresses} />{/if}
  <p role="status" class={{ bad: classroom.connectionProblem }}>{classroom.connected ? tn(counts.devices, "{count} device in the class", "{count} devices in the class") : classroom.connectionProblem || t("Connecting…")}</p>
  {#if classroom.code}<RememberMe />{/if}
{/snippet}

{#if classroom.role}
  <Badge {label} title={t("Class")} tone={classroom.connected ? undefined : "wait"} bind:open={showsDetails}>
    {#if teaches}
      {@render invitation()}
    {:else}
      <p>{t("Code {code}", { code: classroom.code })}</p>
      {#if classroom.connected && classroom.rules.ownNames && !classroom.clusters}<StudentName />{/if}
    {/if}
    <div class="button-row end sticky">
      {#if teaches}
        <ConfirmButton label={t("End the class")} yes={t("End it")} onconfirm={() => classroom.leave()}>
          <p>
            {classroom.connected ? t("Everybody leaves the class.") : t("The class cannot be reached, so it ends for your students in ten minutes.")}
            {#if classroom.clusters?.clusters.length}{t("The stores on their devices are deleted.")}{/if}
            {#if votes?.questions}{t("The votes stay in this browser, under “Classroom”.")}{/if}
          </p>
          <DownloadVotes />
        </ConfirmButton>
      {:else}
        <button class="btn" type="button" onclick={() => classroom.leave()}>{tc("a class", "Leave")}</button>
      {/if}
    </div>
  </Badge>
  <span class="visually-hidden" role="status">{teaches ? "" : label}</span>
  {#if teaches}
    <button class="btn" type="button" aria-haspopup="dialog" onclick={() => (toolsOpen = true)}>{t("Tools")}</button>
  {:else if classroom.connected && !classroom.clusters}
    {#if classroom.away}
      <button class="btn primary" type="button" onclick={() => void following.back()}>{t("Back to class")}</button>
    {:else if isFollowing && !classroom.rules.locked}
      <button class="btn" type="button" onclick={() => (classroom.away = true)}>{t("Try it yourself")}</button>
    {/if}
  {/if}
  {#if classroom.connected}<Timer />{/if}
{/if}

<Dialog bind:open={toolsOpen} title={t("Tools")}>
  <Tools />
  <div><button class="as-link" type="button" onclick={() => (toolsOpen = !openToolsWindow())}>{t("Open them in a window that only you see")}</button></div>
</Dialog>

<Dialog bind:open={classroom.dialogOpen} title={teaches && classroom.code ? t("Join the class") : t("Classroom")}>
  {#if teaches}
    {@render invitation()}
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
    <KeptVotes><StorageNote /></KeptVotes>
  {/if}
</Dialog>

<style>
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
