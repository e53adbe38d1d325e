<!-- What only the teacher needs. -->
<script lang="ts">
  import LessonText from "../learn/LessonText.svelte";
  import { learn } from "../learn/learn.svelte";
  import { session } from "../session/session.svelte";
  import { byHand } from "./byHand.svelte";
  import { classroom } from "./classroom.svelte";
  import ConfirmButton from "./ConfirmButton.svelte";
  import DownloadVotes from "./DownloadVotes.svelte";
  import Plan from "./Plan.svelte";

  const minutes = [1, 2, 5, 10];
  const answersMax = 5;

  let text = $state("");
  let answers = $state("");
  const { rules, counts, question } = $derived(classroom);
  const lines = $derived(answers.split("\n").map((line) => line.trim()).filter(Boolean));
  const mistake = $derived(lines.length > answersMax ? `A question can have ${answersMax} answers.` : lines.length === 1 ? "A question needs at least two answers." : "");
  const notes = $derived(learn.player?.step.notes.filter((n) => /teacher/i.test(n.label)) ?? []);
  const next = $derived(learn.player?.lesson.steps[learn.player.stepIndex + 1]);

  function ask(event: SubmitEvent): void {
    event.preventDefault();
    if (mistake || !text.trim()) return;
    classroom.ask({ text, answers: lines }, session.cluster.stores.length);
    text = answers = "";
  }
</script>

<div class="tools">
  {#if notes.length > 0 || next}
    <section>
      <h2>Notes</h2>
      {#each notes as note}<p><LessonText text={note.text} /></p>{/each}
      {#if next}<p class="muted">Next: <LessonText text={next.text} /></p>{/if}
    </section>
  {/if}

  <section>
    <h2>Question</h2>
    {#if question?.own}
      <p>{question.own.text}</p>
      <div><button class="btn" type="button" onclick={() => classroom.ask(null, 0)}>End the question</button></div>
    {:else}
      <form onsubmit={ask}>
        <input class="field" aria-label="Your question" placeholder="Who will lead next?" bind:value={text} maxlength="200" />
        <textarea class="field" aria-label="Answers" placeholder={"One answer per line.\nWithout any, your class points at a store."} rows="3" bind:value={answers}></textarea>
        {#if mistake}<p class="bad" role="alert">{mistake}</p>{/if}
        <div><button class="btn" type="submit" disabled={!text.trim() || mistake !== ""}>Ask the class</button></div>
      </form>
    {/if}
    {#if session.activity.ownsRun}
      <label><input type="checkbox" bind:checked={byHand.on} /> Ask the class whenever a store asks for a vote</label>
    {/if}
    {#if counts.questions}<DownloadVotes />{/if}
  </section>

  <section>
    <h2>Timer</h2>
    <div class="button-row">
      {#each minutes as n (n)}<button class="btn" type="button" onclick={() => classroom.send({ timerMillis: n * 60_000 })}>{n} min</button>{/each}
      {#if classroom.timerEnds > 0}<button class="btn" type="button" onclick={() => classroom.send({ timerMillis: 0 })}>Stop</button>{/if}
    </div>
    <Plan />
  </section>

  <section>
    <h2>{counts.devices} {counts.devices === 1 ? "device" : "devices"}</h2>
    {#if counts.crowd > 0}
      <p>{counts.crowd} of them have the same address, and most others have their own. They may belong to one person.</p>
      <div>
        <ConfirmButton label="Allow only one" yes="Remove them" onconfirm={() => classroom.send({ removeCrowd: true })}>
          <p>These {counts.crowd} devices are removed from the class. Until it ends, only one device with their address can join.</p>
        </ConfirmButton>
      </div>
    {/if}
    {#if !classroom.clusters}
      <div class="button-row">
        <button class="btn" type="button" onclick={() => classroom.send({ clusters: { invite: true } })}>Make a cluster</button>
        <span class="muted">Laptops and tablets run its stores. Phones write and read keys.</span>
      </div>
    {/if}
    <div><button class="btn" type="button" onclick={() => classroom.setRules({ back: rules.back + 1 })}>Everybody back</button></div>
    <label><input type="checkbox" checked={rules.locked} onchange={() => classroom.setRules({ locked: !rules.locked })} /> Keep everybody at what you show</label>
    <label><input type="checkbox" checked={rules.closed} onchange={() => classroom.setRules({ closed: !rules.closed })} /> Let nobody else join</label>
    <label><input type="checkbox" checked={rules.ownNames} onchange={() => classroom.setRules({ ownNames: !rules.ownNames })} /> Allow names of their own</label>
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
