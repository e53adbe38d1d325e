<!-- What only the teacher needs. -->
<script lang="ts">
  import { t, tc, tn } from "../../../i18n";
  import LessonText from "../lessons/LessonText.svelte";
  import { isForTeachers } from "../../../lesson/lesson";
  import { learn } from "../lessons/learn.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { byHand } from "./byHand.svelte";
  import { classroom } from "./classroom.svelte";
  import ConfirmButton from "../../widgets/ConfirmButton.svelte";
  import DownloadVotes from "./DownloadVotes.svelte";
  import Plan from "./Plan.svelte";
  import QuestionForm from "./QuestionForm.svelte";
  import { questionText } from "./voteQuestion";

  const minutes = [1, 2, 5, 10];

  const { wantedRules: rules, counts, question } = $derived(classroom);
  /** A request would be lost. */
  const disabled = $derived(!classroom.connected);
  const notes = $derived(learn.step?.notes.filter((note, at) => isForTeachers(learn.player!.step.notes[at] ?? note)) ?? []);
  const next = $derived(learn.player && learn.lesson?.steps[learn.player.stepIndex + 1]);
</script>

<div class="tools">
  {#if disabled}<p class="bad" role="status">{classroom.connectionProblem || t("Connecting…")}</p>{/if}
  {#if notes.length > 0 || next}
    <section>
      <h2>{tc("for teachers", "Notes")}</h2>
      {#each notes as note}<p><LessonText text={note.text} /></p>{/each}
      {#if next}<p class="muted">{t("Next:")} <LessonText text={next.text} /></p>{/if}
    </section>
  {/if}

  <section>
    <h2>{t("Question")}</h2>
    {#if question?.own}
      <p>{questionText(question.own)}</p>
      <div><button class="btn" type="button" {disabled} onclick={() => classroom.endQuestion()}>{t("End the question")}</button></div>
    {:else}
      <QuestionForm />
    {/if}
    {#if contributions.activity.ownsRun}
      <label><input type="checkbox" bind:checked={() => byHand.isOn, (isOn) => byHand.setOn(isOn)} /> {t("Ask the class whenever a store asks for a vote")}</label>
    {/if}
    <DownloadVotes />
  </section>

  <section>
    <h2>{tc("of a class", "Timer")}</h2>
    <fieldset class="button-row" {disabled}>
      {#each minutes as n (n)}<button class="btn" type="button" onclick={() => classroom.send({ timerMillis: n * 60_000 })}>{t("{minutes} min", { minutes: n })}</button>{/each}
      {#if classroom.timerEnds > 0}<button class="btn" type="button" onclick={() => classroom.send({ timerMillis: 0 })}>{tc("a timer", "Stop")}</button>{/if}
    </fieldset>
    <Plan />
  </section>

  <fieldset class="devices" {disabled} aria-busy={rules !== classroom.rules}>
    <h2>{tn(counts.devices, "{count} device", "{count} devices")}</h2>
    {#if counts.crowd > 0}
      <p>{t("{crowd} of them have the same address, and most others have their own. They may belong to one person.", { crowd: counts.crowd })}</p>
      <div>
        <ConfirmButton label={t("Allow only one")} yes={t("Remove them")} onconfirm={() => classroom.send({ removeCrowd: true })}>
          <p>{t("These {crowd} devices are removed from the class. Until it ends, only one device with their address can join.", { crowd: counts.crowd })}</p>
        </ConfirmButton>
      </div>
    {/if}
    {#if !classroom.clusters}
      <div class="button-row">
        <button class="btn" type="button" onclick={() => classroom.send({ clusters: { invite: true } })}>{t("Make a cluster")}</button>
        <span class="muted">{t("Laptops and tablets run its stores. Phones write and read keys, or volunteer to run a store.")}</span>
      </div>
    {/if}
    <div><button class="btn" type="button" onclick={() => classroom.setRules({ back: rules.back + 1 })}>{t("Everybody back")}</button></div>
    <label><input type="checkbox" checked={rules.locked} onchange={(event) => classroom.setRules({ locked: event.currentTarget.checked })} /> {t("Keep everybody at what you show")}</label>
    <label><input type="checkbox" checked={rules.closed} onchange={(event) => classroom.setRules({ closed: event.currentTarget.checked })} /> {t("Let nobody else join")}</label>
    <label><input type="checkbox" checked={rules.ownNames} onchange={(event) => classroom.setRules({ ownNames: event.currentTarget.checked })} /> {t("Allow names of their own")}</label>
  </fieldset>
</div>

<style>
  .tools {
    display: grid;
    gap: 1.2rem;
  }

  fieldset {
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }

  section,
  .devices {
    display: grid;
    gap: 0.5rem;
  }

  h2,
  p {
    margin: 0;
    overflow-wrap: anywhere;
  }
</style>
