<!-- Which voters of a region could lead it now, and what would survive if some of them were lost. -->
<script lang="ts">
  import { tick } from "svelte";
  import { t, tc } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { describeLoss, describeVoter } from "../../../model/words/describe/quorum";
  import { votersAll } from "../../../model/state/members";
  import { changesARule } from "../../../model/decisions/ruleId";
  import { loadAnalyzer } from "../../../source/givenLogs/analyzer";
  import { loadAdvice } from "../../../source/staticSite";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";

  let lost = $state.raw<readonly number[]>([]);
  let heading: HTMLElement;
  let outcome: HTMLElement;
  const voters = $derived(onScreen.region ? votersAll(onScreen.region.region) : []);
  const gone = $derived(lost.filter((id) => voters.includes(id)));

  function toggle(id: number): void {
    lost = lost.includes(id) ? lost.filter((other) => other !== id) : [...lost, id];
    // Many voters push what follows from it out of view.
    void tick().then(() => outcome.scrollIntoView({ block: "nearest" }));
  }

  $effect(() => heading.focus({ preventScroll: true }));

  // The stage dims the lost stores.
  $effect(() => {
    if (gone.length === 0) return;
    const { stores, messages } = onScreen.cluster;
    const isLeft = (id: number) => !gone.includes(id);
    sharedSelection.trace = {
      seqs: [],
      storeIds: new Set(stores.map((s) => s.id).filter(isLeft)),
      messageIds: new Set(messages.filter((m) => isLeft(m.from) && isLeft(m.to)).map((m) => m.id)),
    };
    return () => (sharedSelection.trace = null);
  });
</script>

<section aria-labelledby="quorum-title">
  <h2 id="quorum-title" tabindex="-1" bind:this={heading}>{t("Quorum of region {region}", { region: onScreen.regionId })}</h2>
  <table>
    <thead>
      <tr><th>{t("Voter")}</th><th>{tc("state of a voter", "Now")}</th><th>{t("If lost")}</th></tr>
    </thead>
    <tbody>
      {#each voters as id (id)}
        <tr>
          <td>{storeName(id)}</td>
          <td>{describeVoter(onScreen.cluster, onScreen.regionId, id)}</td>
          <td><input type="checkbox" aria-label={t("If {store} were lost", { store: storeName(id) })} checked={gone.includes(id)} onchange={() => toggle(id)} /></td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if onScreen.cluster.config?.bugs.some(changesARule)}
    <p class="bad">{t("This run changes a rule. The answers below hold only with the rule intact.")}</p>
  {/if}
  <div aria-live="polite" bind:this={outcome}>
    {#await loadAnalyzer()}
      <p class="muted">{t("Loading…")}</p>
    {:then { predict }}
      {#each describeLoss(onScreen.cluster, onScreen.regionId, gone, predict) as sentence, at (at)}<p>{sentence}</p>{/each}
    {:catch}
      <p class="bad">{t("What would survive a loss could not be computed.")} {loadAdvice()}</p>
    {/await}
  </div>
  <p class="muted">{t("This is about stores that never come back, while the others have no faults.")}</p>
  <p><button class="as-link" type="button" onclick={() => (sharedSelection.details = "properties")}>{t("Back to the details")}</button></p>
</section>

<style>
  h2 {
    outline: none;
  }

  p {
    margin: 0.5rem 0 0;
  }

  td:last-child,
  th:last-child {
    text-align: center;
    white-space: nowrap;
  }
</style>
