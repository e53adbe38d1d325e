<!-- Writes and reads keys of the class's cluster. -->
<script lang="ts">
  import { fromCore, t, tc } from "../../../i18n";
  import { classroom, type KeyAnswer } from "./classroom.svelte";
  import { device } from "./device.svelte";

  interface Request {
    readonly id: number;
    readonly text: string;
    readonly reads: boolean;
    readonly answer?: KeyAnswer;
  }

  const requestsMax = 8;
  const lost = { value: null, failure: "the connection was lost", unknown: true };
  let key = $state("city");
  let value = $state("Kyoto");
  let requests = $state.raw<readonly Request[]>([]);
  const waiting = $derived(requests.length > 0 && !requests[0].answer);
  /** Without a connection, a request would be lost. */
  const canSend = $derived(classroom.connected && !waiting);

  $effect(() => {
    classroom.onAnswer = receive;
    return () => (classroom.onAnswer = () => {});
  });
  $effect(() => {
    if (!classroom.connected && waiting) receive({ ...lost, id: requests[0].id });
  });

  function receive(answer: KeyAnswer): void {
    requests = requests.map((r) => (r.id === answer.id ? { ...r, answer } : r));
  }

  function send(written?: string): void {
    const id = (requests[0]?.id ?? 0) + 1;
    const reads = written === undefined;
    requests = [{ id, reads, text: reads ? `get ${key}` : `put ${key} ${written}` }, ...requests.slice(0, requestsMax - 1)];
    classroom.send({ key: { id, cluster: device.clusterId, key, value: written } });
  }

  function outcome({ reads, answer }: Request): { readonly text: string; readonly tone: string } {
    if (!answer) return { text: t("waiting for an answer"), tone: "wait" };
    if (answer.unknown && !reads) return { text: t("nobody knows whether this was written: {reason}", { reason: fromCore(answer.failure) }), tone: "wait" };
    if (answer.failure) return { text: fromCore(answer.failure), tone: "bad" };
    return { text: reads ? (answer.value ?? t("no such key")) : t("ok"), tone: "good" };
  }

  function write(event: SubmitEvent): void {
    event.preventDefault();
    send(value);
  }
</script>

<h2>{t("This device is a client")}</h2>
{#if !device.clusterId}
  <p role="status">{t("Your teacher starts the cluster soon. Then you can write and read its keys.")}</p>
{:else}
  <p>{t("Write and read the keys of your class’s cluster. Its stores run on the devices around you.")}</p>
  <form onsubmit={write}>
    <label>{t("Key")} <input class="field" bind:value={key} required maxlength="50" autocapitalize="off" autocomplete="off" spellcheck="false" /></label>
    <label>{t("Value")} <input class="field" bind:value maxlength="100" autocapitalize="off" autocomplete="off" spellcheck="false" /></label>
    <div class="button-row">
      <button class="btn primary" type="submit" disabled={!canSend}>{tc("verb", "Write")}</button>
      <button class="btn" type="button" disabled={!canSend || !key} onclick={() => send()}>{tc("verb", "Read")}</button>
    </div>
  </form>
  <ol class="mono" aria-label={t("Responses")} aria-live="polite">
    {#each requests as request (request.id)}
      {const { text, tone } = $derived(outcome(request))}
      <li><b translate="no">{request.text}</b> <span class={tone}>{text}</span></li>
    {/each}
  </ol>
{/if}

<style>
  h2 {
    margin: 0;
    color: var(--text);
    font-size: 1.6rem;
    line-height: 1.2;
  }

  form {
    display: flex;
    flex-wrap: wrap;
    align-items: end;
    gap: 0.7rem;
  }

  label {
    display: grid;
    gap: 0.2rem;
  }

  .field {
    width: 9rem;
  }

  li {
    padding: 0.2rem 0;
    overflow-wrap: anywhere;
  }
</style>
