<!-- The things that an ambiguous text may mean. A click replaces the text by one that means only that. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { wordSentences, type Choice } from "../../../model/givenLogs/analysis";

  const { choices, onchoose }: { choices: readonly Choice[]; onchoose: (text: string) => void } = $props();
  const preview = (text: string): string => text.replaceAll(/\n\/\/.*/g, "").replaceAll("\n", "; ");
</script>

<div class="column" role="group" aria-label={t("Which do you mean?")}>
  <b>{choices.length > 1 ? t("Which do you mean?") : t("Do you mean this?")}</b>
  {#each choices as { meaning, text } (text)}
    <button class="btn" type="button" onclick={() => onchoose(text)}>
      <span>{wordSentences(meaning)}</span>
      <span class="mono muted ellipsis" translate="no">{preview(text)}</span>
    </button>
  {/each}
</div>

<style>
  div {
    gap: 0.35rem;
  }

  button {
    flex-direction: column;
    align-items: stretch;
    gap: 0.1rem;
    height: auto;
    min-width: 0;
    padding-block: 0.35rem;
    text-align: left;
    white-space: normal;
    overflow-wrap: anywhere;
  }

  b {
    font-weight: 600;
  }
</style>
