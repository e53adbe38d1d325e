<!-- "As in the paper", with what still differs. docs/rules.md has the full comparison. -->
<script lang="ts">
  import { t } from "../../../i18n";

  let { isChosen = $bindable() }: { isChosen: boolean } = $props();
</script>

<label>
  <input type="checkbox" bind:checked={isChosen} />
  {t("As in the paper: no pre-vote, check quorum or leases, and a leader of an old term is told so")}
</label>
{#if isChosen}
  <div class="muted">
    <p>{t("It is still etcd’s raft, which differs from Figure 2 in these ways:")}</p>
    <ul>
      <li>{t("A heartbeat is a message of its own, and does not check the log.")}</li>
      <li>{t("A new leader adds an empty entry at once.")}</li>
      <li>{t("A leader sends an entry while its own disk is still writing it.")}</li>
      <li>{t("A leader raises nextIndex when it sends, and may go back several entries after a refusal.")}</li>
      <li>{t("A store gives no vote in a term whose leader it knows, and a candidate that cannot win becomes a follower.")}</li>
      <li>{t("A lost vote request is not repeated in its term.")}</li>
      <li>{t("commitIndex and the applied data are saved, and a follower never replaces an entry that it knows to be committed.")}</li>
      <li>{t("Reads need no entry, and a membership change takes effect only when it is applied.")}</li>
    </ul>
  </div>
{/if}

<style>
  label {
    display: flex;
    align-items: baseline;
    gap: 0.55rem;
  }

  input {
    accent-color: var(--focus);
  }

  div {
    margin-left: 1.6rem;
  }

  ul {
    padding-left: 1.1rem;
    list-style: disc;
  }
</style>
