<!-- The commands of a find, and its end. The row that the stage has reached is marked, and a click goes there. -->
<script lang="ts">
  import { fromCore, t } from "../../../i18n";
  import { describeNamedMessage, lineWithNames } from "../../../model/find/commandWords";
  import { sentenceFromCore } from "../../../model/words/describe/names";
  import { formatSeconds } from "../../../model/words/format";
  import type { Find } from "../../../pb/findpb/v1/find_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { finder } from "./finder.svelte";
  import type { Asked } from "./shownFind";

  const { find, asked }: { find: Find; asked: Asked } = $props();

  const rows = $derived([...find.commands, { seq: find.seq, micros: find.run!.nowMicros }]);
  const reached = $derived(
    finder.isShown ? rows.findLastIndex(({ seq, micros }) => seq <= onScreen.seq && micros <= onScreen.nowMicros) : -1,
  );
  const ending = $derived.by(() => {
    if (asked.text) return t("true: {condition}", { condition: asked.text });
    return find.wrongAnswer ? t("a wrong answer") : t("a violation of {check}", { check: fromCore(find.violation?.check ?? "") });
  });
  let list: HTMLElement;

  // Only the tab scrolls, and not a page around it.
  $effect(() => {
    const row = list.children[Math.min(reached + 1, rows.length - 1)];
    const tab = list.closest("[role=tabpanel]");
    if (reached < 0 || !tab) return;
    const [inner, outer] = [row.getBoundingClientRect(), tab.getBoundingClientRect()];
    tab.scrollTop += Math.max(inner.bottom - outer.bottom, 0) + Math.min(inner.top - inner.height - outer.top, 0);
  });

  async function goTo(at: number): Promise<void> {
    const { seq, micros } = rows[at];
    if (!finder.isShown) await finder.show();
    if (finder.isShown) await playback.seekInstant(Number(seq), Number(micros));
  }
</script>

<ol class="choice-list" role="list" aria-label={t("Commands of the find")} bind:this={list}>
  {#each rows as { micros }, at (at)}
    {const command = $derived(find.commands.at(at))}
    <li>
      <button type="button" aria-current={at === reached ? "step" : undefined} onclick={() => void goTo(at)}>
        <span class="mono muted nowrap">{formatSeconds(Number(micros))}</span>
        {#if command}
          <span>
            <span class="mono" translate="no">{lineWithNames(command.line, onScreen.cluster)}</span>
            <span class="muted">{describeNamedMessage(command)}</span>
          </span>
        {:else}
          <b>{ending}</b>
        {/if}
      </button>
    </li>
  {/each}
</ol>
{#if find.wrongAnswer}<p class="muted">{sentenceFromCore(find.wrongAnswer)}</p>{/if}

<style>
  li button {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    align-content: center;
    align-items: baseline;
    padding-block: 0.1rem;
  }

  [aria-current] {
    background: var(--hover);
    box-shadow: inset 3px 0 var(--link);
  }

  b {
    font-weight: 600;
  }
</style>
