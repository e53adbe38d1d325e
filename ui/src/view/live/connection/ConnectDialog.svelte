<!-- Asks for the address and the token of a live cluster's server. -->
<script lang="ts">
  import { tick } from "svelte";
  import { t } from "../../../i18n";
  import Dialog from "../../widgets/Dialog.svelte";
  import WholeFlags from "../../widgets/WholeFlags.svelte";
  import { liveConnection } from "./liveConnection.svelte";
  import { ownAddress, savedAddress, savedToken, websocketURL } from "./serverAddress";

  const id = $props.id();
  let address = $state("");
  let token = $state("");
  let error = $state("");
  let addressInput = $state<HTMLInputElement>();
  let tokenInput = $state<HTMLInputElement>();

  const here = ownAddress();
  const refusal = $derived(liveConnection.connection.kind === "closed" && liveConnection.connection.token ? liveConnection.connection.sentence : "");

  $effect(() => {
    if (!liveConnection.connectDialogOpen) return;
    const known = liveConnection.chosen?.address ?? savedAddress();
    address = known;
    token = savedToken(known);
    error = "";
    // Focus the token first if the server asked for one.
    const tokenRefused = refusal !== "";
    void tick().then(() => (tokenRefused ? tokenInput : addressInput)?.focus());
  });

  function connect(event: SubmitEvent): void {
    event.preventDefault();
    if (!websocketURL(address)) {
      error = t("Enter the server's address as host:port or https://host.");
      return;
    }
    liveConnection.connectDialogOpen = false;
    liveConnection.connect(address.trim(), token);
  }
</script>

<Dialog bind:open={liveConnection.connectDialogOpen} title={t("Connect to a live cluster")}>
  <form onsubmit={connect}>
    {#if refusal}<p class="bad" role="alert">{refusal}</p>{/if}
    <label for="{id}-address">{t("Server")}</label>
    <input
      id="{id}-address"
      bind:this={addressInput}
      class="field mono"
      type="text"
      bind:value={address}
      autocomplete="off"
      autocapitalize="off"
      spellcheck="false"
      required
      aria-invalid={error !== ""}
      aria-describedby="{id}-where"
    />
    <p id="{id}-where" class={error ? "bad" : "muted"} role={error ? "alert" : undefined}>
      {#if error}
        {error}
      {:else if address.trim() === here}
        {t("This is the server of this page.")}
      {:else}
        <WholeFlags text={t("To connect to another server, start it with --allow-origin for {address}, and start this page's server with --allow-connect for the other one.", { address: here || t("this page") })} />
      {/if}
    </p>
    <label for="{id}-token">{t("Token")}</label>
    <input id="{id}-token" bind:this={tokenInput} class="field mono" type="password" bind:value={token} autocomplete="off" spellcheck="false" aria-describedby="{id}-who" />
    <p id="{id}-who" class="muted">
      {t("The token determines whether you can only watch or also control the cluster. Leave it empty if the server does not require one. The page forgets it when you close this tab or go to another site.")}
    </p>
    <div class="button-row end">
      {#if address.trim() !== here && here}
        <button class="btn" type="button" onclick={() => (address = here)}>{t("Use this page's server")}</button>
      {/if}
      <button class="btn primary" type="submit">{t("Connect")}</button>
    </div>
  </form>
</Dialog>

<style>
  form {
    gap: 0.35rem;
  }

  p {
    margin: 0 0 0.6rem;
  }
</style>
