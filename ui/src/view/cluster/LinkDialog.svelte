<!-- The network settings of one direction of a link, which replace the common ones. -->
<script lang="ts">
  import { clone, create } from "@bufbuild/protobuf";
  import { untrack } from "svelte";
  import { linkToProto } from "../../model/actions/activeFaults";
  import { setLinks } from "../../model/actions/builders";
  import { CommandSyntaxError } from "../../model/command/tokenizer";
  import { parseBandwidth, parseDuration, parsePercent } from "../../model/command/units";
  import { formatPercent, linkLabel } from "../../model/describe";
  import { formatDuration, formatSize } from "../../model/format";
  import { linkState } from "../../model/linkState";
  import { NetworkSchema, type Network } from "../../pb/sessionpb/v1/fault_pb";
  import { dialogs } from "../session/dialogs.svelte";
  import { session } from "../session/session.svelte";
  import Dialog from "../widgets/Dialog.svelte";

  type FieldName = "latency" | "jitter" | "loss" | "duplicates" | "reorder" | "bandwidth";
  const fields: Record<FieldName, { label: string; hint: string }> = {
    latency: { label: "Latency", hint: "50ms, 2s" },
    jitter: { label: "Jitter", hint: "5ms" },
    loss: { label: "Loss", hint: "20%" },
    duplicates: { label: "Duplicates", hint: "5%" },
    reorder: { label: "Out of order", hint: "5%" },
    bandwidth: { label: "Bytes per second", hint: "64KiB; 0 for no limit" },
  };
  const order = Object.keys(fields) as FieldName[];
  const blank: Record<FieldName, string> = { latency: "", jitter: "", loss: "", duplicates: "", reorder: "", bandwidth: "" };

  let error = $state("");
  let typed = $state({ ...blank });
  let bothDirections = $state(false);
  // Kept while the dialog closes.
  let direction = $state.raw({ from: 1, to: 2 });
  const hasOwnSettings = $derived(linkState(session.config ?? null, direction.from, direction.to).network !== null);

  $effect(() => {
    if (!dialogs.link) return;
    direction = dialogs.link;
    error = "";
    bothDirections = false;
    typed = untrack(() => fieldsFromNetwork(linkState(session.config ?? null, direction.from, direction.to).network ?? session.config?.network));
  });

  function fieldsFromNetwork(n: Network | undefined): Record<FieldName, string> {
    if (!n) return { ...blank };
    const withoutSpace = (text: string) => text.replace(" ", "");
    return {
      latency: withoutSpace(formatDuration(Number(n.latencyMicros))),
      jitter: withoutSpace(formatDuration(Number(n.jitterMicros))),
      loss: withoutSpace(formatPercent(n.lossPpm)),
      duplicates: withoutSpace(formatPercent(n.duplicatePpm)),
      reorder: withoutSpace(formatPercent(n.reorderPpm)),
      bandwidth: n.bytesPerSecond > 0n ? withoutSpace(formatSize(Number(n.bytesPerSecond))) : "0",
    };
  }

  function networkFromFields(): Network {
    const n = clone(NetworkSchema, session.config?.network ?? create(NetworkSchema));
    n.latencyMicros = BigInt(parseDuration(typed.latency.trim(), "The latency"));
    n.jitterMicros = BigInt(parseDuration(typed.jitter.trim(), "The jitter"));
    n.lossPpm = parsePercent(typed.loss.trim(), "The loss");
    n.duplicatePpm = parsePercent(typed.duplicates.trim(), "The share of duplicates");
    n.reorderPpm = parsePercent(typed.reorder.trim(), "The share of reordered messages");
    n.bytesPerSecond = BigInt(parseBandwidth(typed.bandwidth.trim(), "The bandwidth"));
    return n;
  }

  async function set(network: Network | null): Promise<void> {
    const config = session.config ?? null;
    const directions = bothDirections ? [direction, { from: direction.to, to: direction.from }] : [direction];
    const links = directions.map((w) => linkToProto({ ...linkState(config, w.from, w.to), network }));
    if ((await session.act(setLinks(links))) === null) {
      error = session.notice?.sentence ?? "The simulation refused the change. Nothing has changed.";
      session.notice = null;
      return;
    }
    dialogs.link = null;
  }

  async function submit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    try {
      await set(networkFromFields());
    } catch (thrown) {
      if (!(thrown instanceof CommandSyntaxError)) throw thrown;
      error = `${thrown.message}.`;
    }
  }
</script>

<Dialog bind:open={() => dialogs.link !== null, () => (dialogs.link = null)} title="Link {linkLabel(direction.from, direction.to)}">
  <form onsubmit={submit}>
    <div class="fields">
      {#each order as name (name)}
        <label for="link-{name}">{fields[name].label}</label>
        <input
          id="link-{name}"
          class="field mono"
          autocomplete="off"
          spellcheck="false"
          bind:value={typed[name]}
          aria-invalid={error !== ""}
          aria-describedby={error ? "link-wrong" : `link-hint-${name}`}
        />
        <span id="link-hint-{name}" class="muted">{fields[name].hint}</span>
      {/each}
    </div>
    <label class="both"><input type="checkbox" bind:checked={bothDirections} />Also for {linkLabel(direction.to, direction.from)}</label>
    {#if error}<p id="link-wrong" class="bad" role="alert">{error}</p>{/if}
    <p class="muted">This applies to new messages on this link. Other links do not change.</p>
    <div class="button-row end">
      {#if hasOwnSettings}<button class="btn" type="button" onclick={() => void set(null)}>Use common settings</button>{/if}
      <button class="btn" type="button" onclick={() => (dialogs.link = null)}>Cancel</button>
      <button class="btn primary" type="submit">Set</button>
    </div>
  </form>
</Dialog>

<style>
  .fields {
    display: grid;
    grid-template-columns: max-content minmax(5rem, 9rem) 1fr;
    align-items: center;
    gap: 0.45rem 0.8rem;
  }

  .both {
    display: flex;
    align-items: center;
    gap: 0.5rem;
  }

  .both input {
    width: 1.1rem;
    height: 1.1rem;
    margin: 0;
    accent-color: var(--focus);
  }
</style>
