<!-- Opens a recording, a run or the logs of an etcd cluster. -->
<script lang="ts">
  import { openFiles } from "../navigation/openFiles";
  import { router } from "../navigation/router.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { session } from "../session/session.svelte";
  import Dialog from "../widgets/Dialog.svelte";
  import { openedRecording } from "./openedRecording.svelte";

  let error = $state("");
  const id = $props.id();

  $effect(() => {
    if (dialogs.files) error = "";
  });

  function close(): void {
    if (dialogs.files && openedRecording.reading !== null) router.stay();
    dialogs.files = false;
  }

  async function open(files: FileList | null): Promise<void> {
    error = "";
    if (files?.length) error = await openFiles([...files], true);
  }
</script>

<Dialog bind:open={() => dialogs.files, close} title="Open a recording or logs">
  <p>
    <b>Logs of etcd</b>, such as those of a Kubernetes cluster: the page shows why the leader changed, vote by vote. Take the logs of all members if
    you can.{#if !session.contributed("isWatched")}{" "}They do not leave this browser.{/if}
  </p>
  <p><b>A recording</b> contains the events of a live cluster, and plays without a server. An exported run opens in the simulation.</p>
  {#if session.contributed("isWatched")}<p>Your class will see what you open, with names and addresses.</p>{/if}
  <div>
    <label for={id}>Files</label>
    <input
      {id}
      class="field"
      type="file"
      multiple
      disabled={openedRecording.reading !== null}
      aria-describedby={error ? `${id}-wrong` : undefined}
      onchange={(e) => void open(e.currentTarget.files)}
    />
  </div>
  {#if openedRecording.reading !== null}
    <div class="reading">
      <progress aria-label="Reading the logs" value={openedRecording.reading}></progress>
      <button class="btn" type="button" onclick={() => router.stay()}>Cancel</button>
    </div>
  {/if}
  {#if error}<p id="{id}-wrong" class="bad" role="alert">{error}</p>{/if}
  <p class="muted">You can also drop files anywhere on the page.</p>
</Dialog>

<style>
  p {
    margin: 0;
    max-width: 30rem;
  }

  input::file-selector-button {
    margin-right: 0.7rem;
    padding: 0.25rem 0.6rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.45rem;
    background: var(--raised);
    color: var(--text);
    font: inherit;
    cursor: pointer;
  }

  label {
    display: block;
    margin-bottom: 0.3rem;
  }

  .reading {
    display: flex;
    align-items: center;
    gap: 0.8rem;
  }

  progress {
    flex: 1;
    accent-color: var(--focus);
  }
</style>
