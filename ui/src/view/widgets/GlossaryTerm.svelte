<!-- A term with its explanation, shown on hover, focus and press. -->
<script lang="ts" module>
  import { whenIdle } from "./whenIdle";

  /** It is loaded after the first paint, or when it is first needed. */
  let glossary = $state.raw<typeof import("./glossary").glossary>();

  async function loadGlossary(): Promise<void> {
    // Without the server, the page works without explanations. The next use tries again.
    const part = await import("./glossary").catch(() => null);
    glossary ??= part?.glossary;
  }

  whenIdle(() => void loadGlossary());
</script>

<script lang="ts">
  import { tick } from "svelte";
  import { say } from "../../i18n";
  import type { GlossaryKey } from "./glossary";
  import { termName } from "./termName";

  interface Props {
    /** The term in the glossary, unless there is a note. */
    of?: GlossaryKey;
    /** The text to show instead of the term itself. */
    label?: string;
    /** An explanation that is not in the glossary. */
    note?: string;
  }

  const { of, label, note: ownNote }: Props = $props();
  const id = $props.id();
  let button: HTMLButtonElement;
  let note: HTMLSpanElement;
  let left = $state(0);
  let top = $state(0);
  let wanted = false;
  const explanation = $derived(ownNote ?? (of && glossary && say(glossary[of])));

  async function show(): Promise<void> {
    wanted = true;
    if (of && !glossary) {
      await loadGlossary();
      await tick();
    }
    if (!wanted || !explanation) return;
    const at = button.getBoundingClientRect();
    note.showPopover();
    const size = note.getBoundingClientRect();
    left = Math.max(8, Math.min(at.left, innerWidth - size.width - 8));
    top = at.bottom + size.height + 14 > innerHeight ? at.top - size.height - 6 : at.bottom + 6;
  }

  function hide(): void {
    wanted = false;
    if (note.matches(":popover-open")) note.hidePopover();
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key === "Escape" && note.matches(":popover-open")) {
      event.stopPropagation();
      hide();
    }
  }
</script>

<button
  bind:this={button}
  class="term"
  type="button"
  aria-describedby={id}
  onmouseenter={show}
  onmouseleave={hide}
  onfocus={show}
  onblur={hide}
  onclick={show}
  {onkeydown}>{label ?? (of && termName(of))}</button
><span bind:this={note} {id} class="note" translate="yes" popover="manual" role="tooltip" style:left="{left}px" style:top="{top}px"
  >{explanation}</span
>

<style>
  .term {
    padding: 0;
    text-align: left;
    /* WebKit does not know the shorthand for these. */
    text-decoration-line: underline;
    text-decoration-style: dotted;
    text-decoration-color: var(--edge);
    text-underline-offset: 0.2em;
    cursor: help;
  }

  .note {
    max-width: min(20rem, calc(100vw - 1rem));
    padding: 0.5rem 0.7rem;
    border-radius: 0.55rem;
    background: var(--raised);
    font: 1rem/1.4 var(--font);
    white-space: normal;
    overflow-wrap: normal;
  }
</style>
