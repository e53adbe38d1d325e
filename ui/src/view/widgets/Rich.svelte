<script lang="ts">
  /**
   * A sentence with markup, so that it can be translated as a whole: msg("Press <kbd>Esc</kbd>, or <link>go back</link>").
   * The tags b, code, em, kbd and strong are elements. Any other tag is the snippet of that name, which gets the words between the tags.
   * A placeholder without a value is a snippet, too. Values are always text.
   */
  import type { Snippet } from "svelte";
  import { fill, translateMessage, type Message } from "../../i18n";
  import WholeFlags from "./WholeFlags.svelte";

  interface Props {
    message: Message;
    [name: string]: Snippet<[string]> | Message;
  }

  interface Part {
    /** "" for plain text. */
    readonly name: string;
    readonly words: string;
  }

  const { message, ...snippets }: Props = $props();
  const elements = ["b", "code", "em", "kbd", "strong"];

  const parts = $derived.by((): Part[] => {
    const [translation, values] = translateMessage(message);
    const text = translation.replace(/\{(\w+)\}/g, (all, name: string) => (values?.[name] === undefined ? `<${name}></${name}>` : all));
    const pieces = text.split(/<(\w+)>(.*?)<\/\1>/s);
    return pieces.flatMap((piece, at) => (at % 3 === 1 ? [] : [{ name: at % 3 ? pieces[at - 1] : "", words: fill(piece, values) }]));
  });
</script>

{#each parts as { name, words }, at (at)}
  {const snippet = $derived(snippets[name])}
  {#if typeof snippet === "function"}
    {@render snippet(words)}
  {:else if elements.includes(name)}
    <svelte:element this={name}><WholeFlags text={words} /></svelte:element>
  {:else}
    {words}
  {/if}
{/each}

<style>
  code {
    font: 0.925rem/1.4 var(--mono);
  }
</style>
