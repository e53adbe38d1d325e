<!-- A task in homework has no buttons for commands, so it says what they can be. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { formatSeries, joinSentences } from "../../../model/words/format";
  import { learn } from "./learn.svelte";
  import LessonText from "./LessonText.svelte";

  const rules = $derived(learn.step?.task?.rules);
  const asCode = (words: readonly string[]): string => formatSeries(words.map((word) => `\`${word}\``));
</script>

{#if rules}
  {const { only, without, commandsMax } = $derived(rules)}
  <p class="muted">
    <LessonText
      inline
      text={joinSentences([
        t("Type commands. `help` lists them all."),
        only.length > 0 && t("This task allows only {commands}.", { commands: asCode(only) }),
        without.length > 0 && t("This task has to be solved without {command}.", { command: asCode(without) }),
        commandsMax > 0 && tn(commandsMax, "The task allows only one command.", "The task allows only {count} commands."),
      ])}
    />
  </p>
{/if}

<style>
  p {
    font-size: 1rem;
  }
</style>
