<!-- What only the teacher needs. -->
<script lang="ts">
  import { t, tc, tn } from "../../i18n";
  import LessonText from "../learn/LessonText.svelte";
  import { isForTeachers } from "../../lesson/lesson";
  import { firstStoreNames } from "../../model/words/describe/names";
  import { learn } from "../learn/learn.svelte";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { byHand } from "./byHand.svelte";
  import { classroom } from "./classroom.svelte";
  import ConfirmButton from "./ConfirmButton.svelte";
  import DownloadVotes from "./DownloadVotes.svelte";
  import Plan from "./Plan.svelte";
  import { questionText } from "./voteQuestion";

  const minutes = [1, 2, 5, 10];
  const answersMax = 5;

  let text = $state("");
  let answers = $state("");
  const { rules, counts, question } = $derived(classroom);
  const lines = $derived(answers.split("\n").map((line) => line.trim()).filter(Boolean));
  const mistake = $derived(lines.length > answersMax ? t("A question can have {limit} answers.", { limit: answersMax }) : lines.length === 1 ? t("A question needs at least two answers.") : "");
  const notes = $derived(learn.step?.notes.filter((note, at) => isForTeachers(learn.player!.step.notes[at] ?? note)) ?? []);
  const next = $derived(learn.player && learn.lesson?.steps[learn.player.stepIndex + 1]);

  function ask(event: SubmitEvent): void {
    event.preventDefault();
    if (mistake || !text.trim()) return;
    const storeCount = onScreen.cluster.stores.length;
    const stores = lines.length === 0 ? firstStoreNames(storeCount) : undefined;
    classroom.ask({ text, answers: lines, stores }, storeCount);
    text = answers = "";
  }
</script>

<div class="tools">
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
      <div><button class="btn" type="button" onclick={() => classroom.ask(null, 0)}>{t("End the question")}</button></div>
    {:else}
      <form onsubmit={ask}>
        <input class="field" aria-label={t("Your question")} placeholder={t("Who will lead next?")} bind:value={text} maxlength="200" />
        <textarea class="field" aria-label={tc("to a question", "Answers")} placeholder={t("One answer per line.\nWithout any, your class points at a store.")} rows="3" bind:value={answers}></textarea>
        {#if mistake}<p class="bad" role="alert">{mistake}</p>{/if}
        <div><button class="btn" type="submit" disabled={!text.trim() || mistake !== ""}>{t("Ask the class")}</button></div>
      </form>
    {/if}
    {#if contributions.activity.ownsRun}
      <label><input type="checkbox" bind:checked={byHand.on} /> {t("Ask the class whenever a store asks for a vote")}</label>
    {/if}
    {#if counts.questions}<DownloadVotes />{/if}
  </section>

  <section>
    <h2>{tc("of a class", "Timer")}</h2>
    <div class="button-row">
      {#each minutes as n (n)}<button class="btn" type="button" onclick={() => classroom.send({ timerMillis: n * 60_000 })}>{t("{minutes} min", { minutes: n })}</button>{/each}
      {#if classroom.timerEnds > 0}<button class="btn" type="button" onclick={() => classroom.send({ timerMillis: 0 })}>{tc("a timer", "Stop")}</button>{/if}
    </div>
    <Plan />
  </section>

  <section>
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
        <span class="muted">{t("Laptops and tablets run its stores. Phones write and read keys.")}</span>
      </div>
    {/if}
    <div><button class="btn" type="button" onclick={() => classroom.setRules({ back: rules.back + 1 })}>{t("Everybody back")}</button></div>
    <label><input type="checkbox" checked={rules.locked} onchange={(event) => classroom.setRules({ locked: event.currentTarget.checked })} /> {t("Keep everybody at what you show")}</label>
    <label><input type="checkbox" checked={rules.closed} onchange={(event) => classroom.setRules({ closed: event.currentTarget.checked })} /> {t("Let nobody else join")}</label>
    <label><input type="checkbox" checked={rules.ownNames} onchange={(event) => classroom.setRules({ ownNames: event.currentTarget.checked })} /> {t("Allow names of their own")}</label>
  </section>
</div>

<style>
  .tools {
    display: grid;
    gap: 1.2rem;
  }

  section,
  form {
    display: grid;
    gap: 0.5rem;
  }

  h2,
  p {
    margin: 0;
    overflow-wrap: anywhere;
  }

  textarea {
    resize: vertical;
    font: inherit;
  }
</style>
