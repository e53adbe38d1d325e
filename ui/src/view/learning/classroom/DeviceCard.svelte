<!-- What this device is while the class is a cluster, beside what its store sees, or what a client sees. -->
<script lang="ts">
  import { fromCore, t } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { toSentence } from "../../../model/words/format";
  import { address } from "../../session/navigation/address";
  import { classroom } from "./classroom.svelte";
  import ClientForm from "./ClientForm.svelte";
  import { device, isPhone } from "./device.svelte";
  import StoreKnowledge from "./StoreKnowledge.svelte";

  const { status, isStore } = $derived(device);
  const store = $derived(storeName(status.storeId));
</script>

<div class="card">
  {#if !isStore}
    <ClientForm />
    <button class="btn" type="button" onclick={() => classroom.volunteer()}>{t("Run a store on this device instead")}</button>
  {:else}
    <h2>{status.storeId ? t("This device runs {store}", { store }) : t("This device can run a store")}</h2>
    {#if status.failure}
      <p class="bad" role="alert">{status.storeId ? t("{store} has stopped: {reason}.", { store, reason: fromCore(status.failure) }) : t("The store cannot start: {reason}.", { reason: fromCore(status.failure) })}</p>
      <button class="btn primary" type="button" onclick={address.reload}>{t("Start it again")}</button>
    {:else if status.ended}
      <p class="bad" role="alert">{toSentence(fromCore(status.ended))}</p>
    {:else if !status.storeId && status.problem}
      <p class="bad" role="status">{status.problem}</p>
    {:else if !status.storeId}
      <p role="status">{status.connected ? t("It is ready. Your teacher decides when it starts.") : t("Connecting…")}</p>
    {:else}
      <p>{t("You see what {store} knows, and no more.", { store })}</p>
      {#if !status.connected}<p class="bad" role="status">{status.problem ? t("{store} is cut off. {problem}", { store, problem: status.problem }) : t("The server cannot be reached, so {store} is cut off. It connects again by itself.", { store })}</p>{/if}
      {#if status.paused}<p role="status">{t("{store} is frozen. To the others, it looks as if it had crashed.", { store })}</p>{/if}
      <button class="btn" type="button" onclick={() => device.setPaused(!status.paused)}>{status.paused ? t("Resume {store}", { store }) : t("Pause {store}", { store })}</button>
      <StoreKnowledge />
      <p class="muted">
        {t("If you close this tab or reload the page, {store} crashes. Nothing that it has written is lost, unless you clear the browser’s data or use a private window.", { store })}
      </p>
    {/if}
    {#if isPhone}<p>{t("Turn off this phone’s automatic lock, which stops the store.")}</p>{/if}
  {/if}
</div>

<style>
  .card {
    display: flex;
    flex-direction: column;
    align-items: start;
    gap: 0.9rem;
    height: 100%;
    overflow: auto;
    padding: 1.1rem 1.3rem;
    font-size: 1.15rem;
  }

  h2 {
    margin: 0;
    color: var(--text);
    font-size: 1.6rem;
    line-height: 1.2;
    text-wrap: balance;
  }

  p {
    max-width: 34rem;
  }

  .muted {
    font-size: 1rem;
  }
</style>
