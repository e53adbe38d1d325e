<!-- The dare with which the introduction ends, as a notice in the playground. -->
<script lang="ts" module>
  /** It stays met when one of the leaders steps down. */
  export const dare = $state({ isDismissed: false, isMet: false });
</script>

<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { t } from "../../../i18n";
  import { displayRole } from "../../../model/state/members";
  import { findPeer } from "../../../model/state/regions";
  import { onScreen } from "../../session/onScreen.svelte";
  import { noticeRoom } from "../../session/shell/noticeRoom.svelte";

  $effect(() => {
    const leaders = onScreen.cluster.stores.filter((store) => displayRole(store, findPeer(store, onScreen.regionId)) === "leader");
    if (leaders.length < 2 || dare.isMet) return;
    dare.isMet = true;
    // On a phone, the dare has folded into a bell by now.
    noticeRoom.isFolded = false;
  });
</script>

<div class="notice" role="status">
  <p>
    {#if dare.isMet}
      <b>{t("You have made two leaders.")}</b>
      {t("That is safe: a majority has moved on to the newer one, so the older one cannot confirm a new write.")}
    {:else}
      <b>{t("Can you make two leaders?")}</b>
      {t("Hint: a leader that is cut off does not hear of the next election.")}
    {/if}
  </p>
  <button class="quiet" type="button" aria-label={t("Dismiss")} onclick={() => (dare.isDismissed = true)}>
    <X aria-hidden="true" />
  </button>
</div>

<style>
  p {
    flex: 1;
  }

  button {
    align-self: start;
  }
</style>
