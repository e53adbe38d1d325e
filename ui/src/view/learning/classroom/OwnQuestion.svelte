<!-- A question that the teacher has typed. Its answers are texts, or the stores on the stage. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { answersAfterPress } from "../../../lesson/lesson";
  import AnswerList from "../lessons/AnswerList.svelte";
  import { presenting } from "../../session/navigation/presenting.svelte";
  import { extensions } from "../../session/extensions";
  import { classroom } from "./classroom.svelte";
  import { questionText } from "./voteQuestion";

  const question = $derived(classroom.question!);
  const own = $derived(question.own!);
  const asksForStore = $derived(!own.answers?.length);
  const answers = $derived.by(() => {
    if (own.voteRequest) return [t("Yes"), t("No")];
    if (own.answers?.length) return own.answers;
    return own.stores ?? [];
  });
  const canVote = $derived(question.open && !classroom.teaches);
  const isCompact = $derived(presenting.isOn || (classroom.teaches && !asksForStore));
  const note = $derived.by(() => {
    if (!question.several) return "";
    if (question.open) return t("You can choose several answers.");
    if (classroom.teaches) return "";
    // The votes do not add up to this number, which a teacher has beside the controls.
    const { voters } = question;
    const count = voters.join(" → ");
    return tn(voters.at(-1) ?? 0, "{count} has answered", "{count} have answered", { count });
  });

  function press(answer: number): void {
    classroom.choose(answersAfterPress(classroom.vote, answer, question.several === true));
  }

  // The stage shows the votes for stores, and a press on a store is a vote.
  $effect(() => {
    if (!asksForStore) return;
    const describe = (answer: number) => {
      const votes = question.results.map((round) => round[answer]);
      if (votes.some((n) => n > 0)) return tn(votes.at(-1)!, "{count} student", "{count} students", { count: votes.join(" → ") });
      return question.open && classroom.vote.includes(answer) ? t("your answer") : "";
    };
    return extensions.use({ notes: new Map(answers.map((_, i) => [i + 1, describe(i)])) });
  });
  $effect(() => {
    if (!asksForStore || !canVote) return;
    const pick = (storeId: number) => {
      if (storeId <= question.answers) press(storeId - 1);
      return true;
    };
    return extensions.use({ pick });
  });
</script>

<section aria-label={t("Question")}>
  <h2>{questionText(own)}</h2>
  {#if note}<p class="muted">{note}</p>{/if}
  <AnswerList
    answers={answers.map((text, index) => ({ index, text }))}
    chosen={classroom.vote}
    right={question.right}
    several={question.several && canVote}
    disabled={() => !canVote}
    results={question.results}
    voters={question.voters}
    brief={asksForStore}
    compact={isCompact}
    onchoose={press}
  />
</section>

<style>
  section {
    padding: 0.8rem 1rem 0.4rem;
    border-bottom: 1px solid var(--line);
    background: var(--panel);
    font-size: 1.15rem;
  }

  :global(:is(.notices, .below-stage)) section {
    padding-top: 0.4rem;
    border-top: 1px solid var(--line);
    border-left: 3px solid var(--focus);
    background: none;
    font-size: 1rem;
  }

  /* Five answers with their votes fit below a laptop's panel. */
  :global(.columns > .notices) section {
    padding-block: 0.2rem 0;
    line-height: 1.2;
    --answer-padding: 0.25rem 0.5rem;

    h2 {
      margin-bottom: 0.25rem;
      font-size: 1rem;
    }

    > :global([role="group"]) {
      gap: 0.2rem;
      margin-bottom: 0.3rem;
    }
  }

  /* The seven stores of Figure 7 fit into one row. */
  :global(:is(.notices, .below-stage)) section > :global(.brief) {
    grid-template-columns: repeat(auto-fill, minmax(3.6rem, 1fr));
    gap: 0.25rem;

    :global(.votes) {
      font-size: 0.925rem;
      white-space: nowrap;
    }
  }

  h2 {
    margin: 0 0 0.6rem;
    color: var(--text);
    font-size: 1.175em;
    line-height: 1.3;
    overflow-wrap: anywhere;
  }

  /* The mark of a right answer fits beside a store's name. */
  section > :global(.brief .answer > svg) {
    width: 1em;
    height: 1em;
    vertical-align: -0.15em;
  }

  p {
    margin: 0 0 0.3rem;
  }

  section > :global([role="group"]:not(.brief)) {
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 14em), 1fr));
  }

  /* The projector shows them, too, where nobody can choose one. */
  section :global(.answer) {
    color: var(--text);
  }
</style>
