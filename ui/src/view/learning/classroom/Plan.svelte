<!-- The class of 45 minutes in docs/teaching.md. Each step opens its lesson and starts the timer. -->
<script lang="ts" module>
  import { msg, say, t } from "../../../i18n";

  const steps = [
    { minutes: 4, lesson: "01-leader-crashes", text: msg("Lesson 1, together: what will happen to the data?") },
    { minutes: 10, lesson: "02-write-done", text: msg("Lessons 2 and 3, everyone alone. Those who finish early try challenge 1.") },
    { minutes: 3, text: msg("Discuss: why three of all five stores, and not a majority of those that are still up?") },
    { minutes: 6, lesson: "06-missed-write", text: msg("Lesson 6: vote on both questions.") },
    { minutes: 4, lesson: "11-who-knows", text: msg("Lesson 11, together.") },
    { minutes: 9, lesson: "12-figure-8", text: msg("Lesson 12: vote, then everyone solves the task alone.") },
    { minutes: 7, lesson: "challenge-02-on-every-disk", text: msg("Challenge 2, in pairs.") },
    { minutes: 2, text: msg("Everyone writes one sentence: what does “committed” promise?") },
  ];
  let current = $state(-1);
</script>

<script lang="ts">
  import { parseRoute } from "../../../model/navigation/route";
  import { router } from "../../session/navigation/router.svelte";
  import { classroom } from "./classroom.svelte";

  function begin(at: number): void {
    current = at;
    const { minutes, lesson } = steps[at];
    if (lesson) void router.navigate(parseRoute(`#learn/${lesson}`));
    classroom.send({ timerMillis: minutes * 60_000 });
  }
</script>

<details open={current >= 0}>
  <summary>{t("A class of 45 minutes")}</summary>
  <ol>
    {#each steps as { minutes, text }, i (text)}
      <li aria-current={i === current ? "step" : undefined}>
        <button class="btn" type="button" onclick={() => begin(i)}>{t("{minutes} min", { minutes })}</button>
        <span>{say(text)}</span>
      </li>
    {/each}
  </ol>
</details>

<style>
  ol {
    display: grid;
    gap: 0.4rem;
    margin: 0.5rem 0 0;
  }

  li {
    display: grid;
    grid-template-columns: 4.5rem 1fr;
    gap: 0.6rem;
    align-items: center;
  }

  li[aria-current] {
    font-weight: 650;
  }
</style>
