<!-- Asks the three questions while their answers are hidden. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { indexAt, type Server } from "../../../model/givenLogs/analysis";
  import type { Guess } from "../../../model/givenLogs/guess";
  import Choices from "../../widgets/Choices.svelte";

  interface Props {
    servers: readonly Server[];
    guess: Guess;
    onreveal: () => void;
  }
  let { servers, guess = $bindable(), onreveal }: Props = $props();
  const id = $props.id();
  const longest = $derived(Math.max(...servers.map(({ log }) => log.length)));

  function setWinner(name: string, wins: boolean): void {
    guess.winners = wins ? [...guess.winners, name] : guess.winners.filter((other) => other !== name);
  }
</script>

<Choices
  label={t("Can this arise?")}
  choices={[
    { value: "yes", name: t("Yes") },
    { value: "no", name: t("No") },
  ]}
  bind:value={guess.possible}
/>
{#if !servers.some(({ unknown }) => unknown)}
  <fieldset>
    <legend>{t("Who can win the next election?")}</legend>
    <div class="button-row">
      {#each servers as { name } (name)}
        <label class="option">
          <input type="checkbox" bind:checked={() => guess.winners.includes(name), (wins) => setWinner(name, wins)} />
          <span translate="no">{name}</span>
        </label>
      {/each}
    </div>
  </fieldset>
  <div class="column">
    <label for={id}>{t("Which entries are safe, because every future leader has them?")}</label>
    <select {id} class="field" bind:value={guess.safeIndex}>
      <option value={null}>{t("No guess")}</option>
      <option value={0}>{t("None of them")}</option>
      {#each { length: longest }, at (at)}<option value={at + 1}>
          {t("Up to index {index}", { index: indexAt(servers, at + 1) })}
        </option>{/each}
    </select>
  </div>
{/if}
<p><button class="btn" type="button" onclick={onreveal}>{t("Check my guess")}</button></p>

<style>
  legend {
    margin-bottom: 0.4rem;
    padding: 0;
  }

  .button-row {
    column-gap: 1rem;
  }

  select {
    max-width: 14rem;
  }
</style>
