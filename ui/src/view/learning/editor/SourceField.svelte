<!--
  A text area with line numbers, and with marks for the current step and for mistakes. These are on
  an invisible copy of the text behind it, which wraps in the same places and gives it its height.
-->
<script lang="ts">
  import { tick } from "svelte";
  import type { Edit, LineRange } from "../../../lesson/editing/lessonEdits";

  interface Props {
    label: string;
    text: string;
    current: LineRange | null;
    /** The numbers of the lines with mistakes. */
    wrong: ReadonlySet<number>;
    onchange: (text: string) => void;
    oncaret: (line: number) => void;
  }
  const { label, text, current, wrong, onchange, oncaret }: Props = $props();

  const lines = $derived(text.split("\n"));
  let box: HTMLElement;
  let copy: HTMLElement;
  let field: HTMLTextAreaElement;

  const offsetOf = (line: number, of: string): number => of.split("\n", line - 1).reduce((sum, { length }) => sum + length + 1, 0);

  function reportCaret(): void {
    oncaret(field.value.slice(0, field.selectionStart).split("\n").length);
  }

  function changed(): void {
    onchange(field.value);
    reportCaret();
  }

  /** Types the part that differs, because the browser can only undo what was typed. */
  function replaceText(wanted: string): void {
    const { value } = field;
    const sharedMax = Math.min(value.length, wanted.length);
    let start = 0;
    while (start < sharedMax && value[start] === wanted[start]) start++;
    let end = 0;
    while (end < sharedMax - start && value.at(-1 - end) === wanted.at(-1 - end)) end++;
    const inserted = wanted.slice(start, wanted.length - end);
    field.setSelectionRange(start, value.length - end);
    if (document.activeElement === field) document.execCommand?.(inserted ? "insertText" : "delete", false, inserted);
    if (field.value !== wanted) field.value = wanted;
    onchange(wanted);
  }

  export function apply(edit: Edit): void {
    field.focus({ preventScroll: true });
    if (edit.text !== field.value) replaceText(edit.text);
    const start = edit.text.indexOf(edit.selected, offsetOf(edit.line, edit.text));
    field.setSelectionRange(start, start + edit.selected.length);
    void tick().then(() => scrollToLine(edit.line));
  }

  export function showLine(line: number, { focus } = { focus: false }): void {
    const offset = offsetOf(line, text);
    if (focus) field.focus({ preventScroll: true });
    field.setSelectionRange(offset, offset);
    scrollToLine(line);
  }

  /** What follows the line matters more than what is above it. */
  export function scrollToLine(line: number): void {
    const row = copy?.children[line - 1] as HTMLElement | undefined;
    if (row) box.scrollTop = row.offsetTop - box.clientHeight / 4;
  }
</script>

<div class="source" bind:this={box}>
  <div class="sheet mono" translate="no">
    <div class="copy" aria-hidden="true" bind:this={copy}>
      {#each lines as line, at (at)}
        <div class={{ current: current && at + 1 >= current.first && at + 1 <= current.last, wrong: wrong.has(at + 1) }}>{line}</div>
      {/each}
    </div>
    <textarea
      bind:this={field}
      aria-label={label}
      value={text}
      spellcheck="false"
      autocapitalize="off"
      oninput={changed}
      onkeyup={({ key }) => /^(Arrow|Page|Home|End)/.test(key) && reportCaret()}
      onclick={reportCaret}
      onscroll={() => (field.scrollTop = 0)}></textarea>
  </div>
</div>

<style>
  .source {
    --gutter: 3.2em;
    min-height: 0;
    overflow: hidden auto;
    border-block: 1px solid var(--line);
    background: var(--bg);
  }

  .source:has(:focus-visible) {
    outline: 2px solid var(--focus);
    outline-offset: -2px;
  }

  .sheet {
    position: relative;
    min-height: 100%;
    line-height: 1.5;
  }

  .copy {
    /* The last step can be scrolled up, away from what appears below the text. */
    padding-block: 0.5em 14em;
    color: transparent;
    counter-reset: line;
  }

  .copy > div,
  textarea {
    padding-inline: var(--gutter) 0.6em;
    white-space: pre-wrap;
    overflow-wrap: break-word;
  }

  .copy > div {
    min-height: 1.5em;
  }

  .copy > div::before {
    position: absolute;
    left: 0;
    width: calc(var(--gutter) - 0.7em);
    color: var(--muted);
    text-align: right;
    white-space: nowrap;
    content: counter(line);
    counter-increment: line;
  }

  .current {
    background: color-mix(in srgb, var(--focus) 12%, transparent);
    box-shadow: inset 5px 0 var(--focus);
  }

  .wrong {
    background: color-mix(in srgb, var(--bad) 14%, transparent);
    box-shadow: inset 5px 0 var(--bad);
  }

  textarea {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    margin: 0;
    padding-block: 0.5em 0;
    overflow: hidden;
    border: 0;
    outline: 0;
    background: none;
    color: var(--text);
    font: inherit;
    resize: none;
  }

  /* The system's colours would make the copy visible. */
  @media (forced-colors: active) {
    .copy {
      forced-color-adjust: none;
    }
  }
</style>
