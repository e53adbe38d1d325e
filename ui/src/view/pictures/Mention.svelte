<!-- Words that name a store, an entry or a value. They look like it, and pointing at either highlights both. -->
<script lang="ts">
  import type { Named } from "../../lesson/lesson";
  import { lookOf, nameOf } from "../../lesson/named";
  import { isSameSelection, noSelection, type Selection } from "../../model/navigation/selection";
  import { isValue } from "../../model/state/shownKeys";
  import type { Cluster } from "../../model/state/state";
  import { termColour } from "../widgets/termColour";

  interface Props {
    text: string;
    thing: Named;
    /** None: the words are on a button, and the button's focus counts for the first of them. */
    tabindex?: number;
    /** Without the colour of a role or a term, which could answer a question. */
    neutral: boolean;
    /** It looks like the words around it until it is highlighted. */
    plain?: boolean;
    cluster: Cluster;
    regionId: number;
    /** What has been committed would answer an open question. */
    hidesCommits?: boolean;
    hovered: Selection;
    onhover: (what: Selection) => void;
    /** Neither the pointer nor the focus is on the words any more. Another thing may be hovered by now. */
    onleave: (what: Selection) => void;
  }
  const { text, thing, tabindex, neutral, plain = false, cluster, regionId, hidesCommits, hovered, onhover, onleave }: Props = $props();

  const look = $derived(lookOf(thing, cluster, regionId));
  const { role, term, committed } = $derived((!neutral && look) || {});
  const counterpart = $derived.by((): Selection => {
    if (thing.kind === "entry") return { ...thing, regionId };
    return thing.kind === "store" ? { kind: "store", id: thing.storeId } : thing;
  });
  const highlighted = $derived.by(() => {
    if (hovered.kind === "value" && thing.kind === "value") return isValue(thing.text, hovered.text);
    if (hovered.kind !== "entry" || thing.kind !== "entry") return isSameSelection(hovered, counterpart);
    return hovered.index === thing.index && (hovered.storeId === thing.storeId || hovered.storeId === 0 || thing.storeId === 0);
  });

  function link(element: HTMLElement): () => void {
    const button = element.closest("button");
    const focusable: HTMLElement = button?.querySelector("[data-mention]") === element ? button : element;
    let shown = noSelection;
    const show = (): void => onhover((shown = counterpart));
    const hide = (): void => {
      const left = shown;
      shown = noSelection;
      // An element also loses the focus while Svelte removes it, when state must not change.
      queueMicrotask(() => shown === noSelection && onleave(left));
    };
    const ended = new AbortController();
    const { signal } = ended;
    element.addEventListener("pointerenter", show, { signal });
    element.addEventListener("pointerleave", hide, { signal });
    // A finger has left by then. What it has tapped stays highlighted until the focus moves on.
    if (!button) element.addEventListener("click", show, { signal });
    // The card itself gives the focus to the first answer, which must not single out what that answer names.
    const isReached = ({ relatedTarget }: FocusEvent): boolean => !button || (relatedTarget !== null && button.matches(":focus-visible"));
    focusable.addEventListener("focus", (event) => isReached(event) && show(), { signal });
    focusable.addEventListener("blur", hide, { signal });
    return () => {
      ended.abort();
      hide();
    };
  }
</script>

{#if look}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (the focus highlights the counterpart, and a role would interrupt the sentence) -->
  <span
    class={[plain ? "plain" : thing.kind, role && `role-${role}`, { committed: committed && !hidesCommits, highlighted }]}
    style:--tint={term ? termColour(term) : undefined}
    data-mention={nameOf(thing)}
    translate={thing.kind === "entry" ? undefined : "no"}
    {tabindex}
    {@attach link}
  >
    {text}
  </span>
{:else}{text}{/if}

<style>
  span {
    padding: 0 0.28em;
    border: 1px solid var(--line-strong);
    border-radius: 1em;
    -webkit-box-decoration-break: clone;
    box-decoration-break: clone;
  }

  .plain {
    padding: 0;
    border: 0;
    border-radius: 0.2em;
  }

  .store {
    padding: 0 0.2em;
    border-color: var(--role, var(--edge));
    color: var(--role, inherit);
    font-size: 0.92em;
    font-weight: 650;
  }

  .role-down {
    border-style: dashed;
  }

  .entry {
    border-color: var(--tint, var(--edge));
    border-radius: 0.25em;
    color: var(--tint, inherit);
    font-size: 0.92em;
    font-weight: 600;
    white-space: nowrap;
  }

  .committed {
    background: var(--tint);
    color: var(--on-term);
  }

  .value {
    background: var(--raised);
    color: var(--text);
    font-family: var(--mono);
    font-size: 0.88em;
    overflow-wrap: anywhere;
  }

  .highlighted,
  span:focus-visible {
    outline: 2px solid var(--focus);
    /* Further out, it would hide a full stop or a comma after the words. */
    outline-offset: -1px;
    /* It sets the outline apart from a filled entry of a similar colour. */
    box-shadow: inset 0 0 0 1.5px var(--panel);
  }

  /* These words have no padding that an outline could take. */
  .plain.highlighted {
    outline: none;
    box-shadow: none;
    background: color-mix(in srgb, var(--focus) 20%, transparent);
    text-decoration: underline 2px var(--focus);
    text-underline-offset: 0.15em;
  }
</style>
