<!-- A lesson's text, which is Markdown. -->
<script lang="ts">
  import { linkAddress } from "../../../lesson/lessonAddress";
  import { linkedWords, linkMentions, type LinkedNode } from "../../../lesson/mentions";
  import { nameOf } from "../../../lesson/named";
  import { parseBlocks, parseInline } from "../../../lesson/richText";
  import LessonImage from "./LessonImage.svelte";
  import LinkedWord from "./LinkedWord.svelte";
  import { learn } from "./learn.svelte";

  interface Props {
    text: string;
    /** The text is a heading or an answer, which has no lists or tables. */
    inline?: boolean;
    /** The text is on a button, which can have no links. */
    onButton?: boolean;
    /** Stores, entries and values are linked to the picture. neutral: without the colours of roles and terms. */
    linked?: boolean | "neutral";
    /** The text is a slide: it has its own first paragraph, and its headings are those of the page. */
    isSlide?: boolean;
  }
  const { text, inline = false, onButton = false, linked = false, isSlide = false }: Props = $props();

  const references = $derived(learn.player?.lesson.references);
  const parsed = $derived.by(() => {
    if (inline) return parseInline(text, references);
    if (isSlide) return parseBlocks(text, references);
    // The caller has the element for the first paragraph.
    const [first = "", ...others] = parseBlocks(text, references);
    return [...(typeof first !== "string" && first.tag === "p" ? first.children : [first]), ...others];
  });
  const tree: readonly LinkedNode[] = $derived(linked ? linkMentions(parsed, learn.written) : parsed);

  /** Reports whether an element is a paragraph with only an image. */
  function isIllustration({ tag, children: [first, second] }: Extract<LinkedNode, { tag: string }>): boolean {
    return tag === "p" && second === undefined && typeof first === "object" && "tag" in first && first.tag === "img";
  }

  /** Tab stops once at each thing, and only at the first few, so that the way on stays near. */
  const tabStopsMax = 4;
  const tabStops = $derived.by(() => {
    const words = linkedWords(tree);
    const names = words.map(({ things }) => nameOf(things[0]));
    return words.filter((_, at) => names.indexOf(names[at]) === at).slice(0, tabStopsMax);
  });
</script>

{#snippet show(nodes: readonly LinkedNode[])}
  {#each nodes as node, at (at)}
    {#if typeof node === "string"}
      {node}
    {:else if "things" in node}
      {const tabindex = $derived(onButton ? undefined : tabStops.includes(node) ? 0 : -1)}
      {#key nameOf(node.things[0])}<LinkedWord text={node.text} thing={node.things[0]} {tabindex} neutral={linked === "neutral"} />{/key}
    {:else if node.tag === "img"}
      <LessonImage src={node.attributes.src ?? ""} alt={node.children.join("")} title={node.attributes.title} />
    {:else if node.tag === "a"}
      {const href = $derived(onButton ? "" : linkAddress(node.attributes.href ?? ""))}
      {#if href}
        <a class="as-link" {href} title={node.attributes.title} target={href.startsWith("#") ? undefined : "_blank"} rel="noreferrer"
          >{@render show(node.children)}</a
        >
      {:else}
        {@render show(node.children)}
      {/if}
    {:else if node.tag === "ol"}
      <ol start={Number(node.attributes.start ?? 1)}>{@render show(node.children)}</ol>
    {:else if node.tag === "table"}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex (a wide table is scrolled with the keys) -->
      <table tabindex="0">{@render show(node.children)}</table>
    {:else if node.tag === "br"}
      <br />
    {:else if node.tag === "hr"}
      <hr />
    {:else if /^h\d$/.test(node.tag)}
      <svelte:element this={!isSlide ? "h3" : node.tag < "h3" ? "h1" : "h2"}>{@render show(node.children)}</svelte:element>
    {:else}
      <svelte:element this={node.tag} class={[node.attributes.style?.replace("text-align:", ""), { illustration: isIllustration(node) }]}
        >{@render show(node.children)}</svelte:element
      >
    {/if}
  {/each}
{/snippet}

{@render show(tree)}

<style>
  code,
  pre {
    padding: 0.08em 0.35em;
    border-radius: 0.3em;
    background: var(--raised);
    font-family: var(--mono);
    font-size: 0.92em;
    overflow-wrap: anywhere;
    white-space: pre-wrap;
  }

  code:has(:global([data-mention])) {
    padding: 0;
    font-size: 1em;
  }

  em {
    color: var(--text);
    font-style: normal;
    font-weight: 650;
  }

  a {
    overflow-wrap: anywhere;
  }

  p,
  ul,
  ol,
  pre,
  table,
  blockquote,
  h3 {
    margin: 0.8rem 0 0;
  }

  h3 {
    font-size: 1em;
  }

  ul,
  ol {
    padding-left: 1.5em;
    list-style: revert;
  }

  li > * {
    margin-top: 0.2rem;
  }

  blockquote {
    padding-left: 0.8rem;
    border-left: 3px solid var(--line-strong);
  }

  table {
    display: block;
    overflow-x: auto;
    font: inherit;
    font-size: 0.85em;
  }

  th,
  td {
    padding: 0.25rem 0.7rem;
    border: 1px solid var(--line-strong);
    color: inherit;
    overflow-wrap: normal;
    white-space: normal;
  }

  th {
    font-weight: 600;
  }

  .center {
    text-align: center;
  }

  .right {
    text-align: right;
  }
</style>
