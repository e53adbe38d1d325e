<!-- The words of a step that are more than a caption: a title, lists, tables and pictures, with the step's question below them. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import type { Step } from "../../../lesson/lesson";
  import { feedbackTo } from "../../../lesson/stepFocus";
  import { learn } from "../lessons/learn.svelte";
  import LessonText from "../lessons/LessonText.svelte";
  import { fitFont } from "./fitFont";

  /** children: the question, the state of the task, or the notes, once the lesson has reached the step. */
  const { step, children }: { step: Step; children?: Snippet } = $props();

  const isAlone = $derived(step.isSlide);
  const feedback = $derived(children ? feedbackTo(step, learn.player?.chosen ?? null) : "");
</script>

<div class={["words", { alone: isAlone }]} {@attach fitFont(isAlone ? 1.6 : 1.3)}>
  <LessonText text={step.text} isSlide linked={!isAlone} onButton={!isAlone} />
  <div class="aside">
    {@render children?.()}
    {#if feedback}<p role="status"><LessonText text={feedback} onButton /></p>{/if}
  </div>
</div>

<style>
  .words {
    display: flex;
    flex-direction: column;
    grid-area: words;
    justify-content: safe center;
    gap: 0.6em;
    margin: 0.4rem 0.8rem 0.4rem 0.3rem;
    contain: size;
    line-height: 1.3;
    overflow-wrap: break-word;
  }

  .alone {
    margin: 1rem max(1.5rem, 50% - 26rem) 0.4rem;
  }

  .aside {
    display: grid;

    &:not(:has(*)) {
      display: none;
    }
  }

  .words.words :global {
    > * {
      flex: none;
      margin: 0;
    }

    h1,
    h2 {
      color: var(--text);
      font-size: 1.1em;
      line-height: 1.2;
    }

    h1 {
      padding-bottom: 0.25em;
      border-bottom: 0.08em solid var(--focus);
      font-size: 1.3em;
    }

    ol {
      padding-left: 2em;
    }

    li + li {
      margin-top: 0.3em;
    }

    table {
      display: table;
      font-size: 1em;
    }

    th,
    td {
      padding: 0.25em 0.5em;
      border-width: 0 0 1px;
      vertical-align: baseline;
    }

    th {
      color: var(--muted);
    }

    /* It takes the room that the words leave. */
    > .illustration {
      flex: 1 1 0;
      min-height: 7em;
      contain: size;
      text-align: center;

      img {
        height: 100%;
        max-height: none;
        object-fit: contain;
      }
    }

    .note {
      margin: 0;
      font-size: max(0.93rem, 0.7em);
    }
  }

  /* Titles stay in one place from slide to slide. */
  .alone:has(> :global(h1:first-child)) {
    justify-content: start;
  }
</style>
