<!-- The teacher types a question, and may mark its right answers. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { firstStoreNames } from "../../../model/words/describe/names";
  import { onScreen } from "../../session/onScreen.svelte";
  import { classroom } from "./classroom.svelte";
  import { sharedFile } from "./shownSource.svelte";

  const answersMax = 5;
  /** The server's limit for the answers of any question. */
  const storesMax = 16;

  let text = $state("");
  let typedAnswers = $state("");
  let allowsSeveral = $state(false);
  /** By their texts, so that a mark stays with its answer when lines are added or removed. */
  let marked = $state<string[]>([]);

  const lines = $derived(typedAnswers.split("\n").flatMap((line) => line.trim() || []));
  const asksForStore = $derived(lines.length === 0);
  const answers = $derived(asksForStore ? firstStoreNames(onScreen.cluster.stores.length) : lines);
  const right = $derived(answers.flatMap((answer, at) => (marked.includes(answer) ? at : [])));
  const several = $derived(allowsSeveral || right.length > 1);
  const mistake = $derived.by(() => {
    if (lines.length > answersMax) return t("A question can have {limit} answers.", { limit: answersMax });
    if (answers.length > storesMax) return t("A question can have {limit} answers.", { limit: storesMax });
    // The stores may have the names and addresses in a file.
    if (asksForStore && sharedFile.needsConsent && text.trim())
      return t("Your class does not see these stores. Show them to the class, or type answers.");
    const lacksAnswers = answers.length < 2 && (lines.length > 0 || text.trim() !== "");
    return lacksAnswers ? t("A question needs at least two answers.") : "";
  });
  const canAsk = $derived(classroom.connected && text.trim() !== "" && mistake === "");

  function mark(answer: string, isRight: boolean): void {
    marked = isRight ? [...marked, answer] : marked.filter((other) => other !== answer);
  }

  function ask(event: SubmitEvent): void {
    event.preventDefault();
    if (!canAsk) return;
    const stores = asksForStore ? answers : undefined;
    classroom.ask({ text, answers: lines, stores }, { several, right });
    text = typedAnswers = "";
    allowsSeveral = false;
    marked = [];
  }
</script>

<form onsubmit={ask}>
  <input class="field" aria-label={t("Your question")} placeholder={t("Who will lead next?")} bind:value={text} maxlength="200" />
  <textarea
    class="field"
    aria-label={tc("to a question", "Answers")}
    placeholder={t("One answer per line.\nWithout any, your class points at a store.")}
    rows="3"
    bind:value={typedAnswers}></textarea>
  {#if mistake}
    <p class="bad" role="alert">{mistake}</p>
  {:else if text.trim()}
    <fieldset>
      <legend class="muted">{t("Right answers, which stay hidden until you show them")}</legend>
      {#each answers as answer, at (at)}
        <label>
          <input type="checkbox" bind:checked={() => right.includes(at), (is) => mark(answer, is)} />
          {answer}
        </label>
      {/each}
    </fieldset>
    <label>
      <input type="checkbox" disabled={right.length > 1} bind:checked={() => several, (is) => (allowsSeveral = is)} />
      {t("Students can choose several answers")}
    </label>
  {/if}
  <div><button class="btn" type="submit" disabled={!canAsk}>{t("Ask the class")}</button></div>
</form>

<style>
  form {
    display: grid;
    gap: 0.5rem;
  }

  textarea {
    resize: vertical;
    font: inherit;
  }

  fieldset {
    display: flex;
    flex-wrap: wrap;
    gap: 0.2rem 0.9rem;
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
    overflow-wrap: anywhere;
  }

  legend {
    padding: 0 0 0.2rem;
  }

  p {
    margin: 0;
  }
</style>
