<!-- The files, or what a search finds in them. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import type { Line, Sources } from "../../../model/code/sources";
  import { formatCount } from "../../../model/words/format";

  interface Props {
    sources: Sources;
    text: string;
    onchoose: (line: Line) => void;
  }

  let { sources, text = $bindable(), onchoose }: Props = $props();

  const listedMax = 200;
  const wanted = $derived(text.trim());
  const addressed = $derived(/:\d+$/.test(wanted) ? sources.lineAt(wanted) : undefined);
  const matches = $derived(addressed ? [{ ...addressed, text: wanted }] : sources.search(wanted));

  function onsubmit(event: Event): void {
    event.preventDefault();
    if (matches.length > 0) onchoose(matches[0]);
  }
</script>

<form role="search" {onsubmit}>
  <input
    class="field"
    type="search"
    aria-label={t("Search the source")}
    placeholder={t("A function, a file or any text")}
    autocapitalize="off"
    spellcheck="false"
    bind:value={text}
    {@attach (field) => field.select()}
  />
</form>
<p class="muted" role="status">
  {#if matches.length > listedMax}
    {t("The first {shown} of {count} results", { shown: listedMax, count: formatCount(matches.length) })}
  {:else if wanted}
    {tn(matches.length, "{count} result", "{count} results")}
  {/if}
</p>
<ul class="choice-list" translate="no">
  {#each matches.slice(0, listedMax) as match, at (at)}
    <li>
      <button type="button" onclick={() => onchoose(match)}>
        <span class="mono">{match.text}</span>
        {#if match.text !== sources.index.files[match.file].name}<span class="muted">{sources.addressOf(match)}</span>{/if}
      </button>
    </li>
  {/each}
</ul>

<style>
  input {
    width: 100%;
  }

  p {
    margin: 0.3rem 0;
  }

  ul {
    margin-inline: 0;
    font-size: 0.925rem;
  }
</style>
