<!-- The network settings of one direction of a link, which replace the common ones. -->
<script lang="ts">
  import { clone, create } from "@bufbuild/protobuf";
  import { untrack } from "svelte";
  import { t, formatNumber } from "../../../i18n";
  import { linkToProto } from "../../../model/actions/activeFaults";
  import { setLinks } from "../../../model/actions/builders";
  import { CommandSyntaxError } from "../../../model/command/tokenizer";
  import { parseBandwidth, parseDurationField, parsePercent } from "../../../model/command/units";
  import type { Cluster } from "../../../model/state/state";
  import { formatPercent, linkLabel } from "../../../model/words/describe";
  import { formatDuration, formatSeries, formatSize, toSentence } from "../../../model/words/format";
  import { linkState } from "../../../model/state/linkState";
  import { NetworkSchema, type Network } from "../../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { commands } from "../../session/commands";
  import { onScreen } from "../../session/onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";

  type FieldName = "latency" | "jitter" | "loss" | "duplicates" | "reorder" | "bandwidth";
  const fields: Record<FieldName, { label: string; hint: string }> = $derived({
    latency: { label: t("Latency"), hint: formatSeries(["50ms", "2s"]) },
    jitter: { label: t("Jitter"), hint: "5ms" },
    loss: { label: t("Loss"), hint: "20%" },
    duplicates: { label: t("Duplicates"), hint: "5%" },
    reorder: { label: t("Out of order"), hint: "5%" },
    bandwidth: { label: t("Bytes per second"), hint: t("64KiB; 0 for no limit") },
  });
  const order = $derived<readonly FieldName[]>(onScreen.lacks(Capability.CHANGE_NETWORK) ? ["latency"] : (Object.keys(fields) as FieldName[]));
  const blank: Record<FieldName, string> = { latency: "", jitter: "", loss: "", duplicates: "", reorder: "", bandwidth: "" };

  let error = $state("");
  let typed = $state({ ...blank });
  let bothDirections = $state(false);
  // Kept while the dialog closes.
  let direction = $state.raw({ from: 1, to: 2 });
  const hasOwnSettings = $derived(linkState(chosenRun.config ?? null, direction.from, direction.to).network !== null);

  $effect(() => {
    if (!dialogs.link) return;
    direction = dialogs.link;
    error = "";
    bothDirections = false;
    typed = untrack(() => fieldsFromNetwork(linkState(chosenRun.config ?? null, direction.from, direction.to).network ?? chosenRun.config?.network));
  });

  function fieldsFromNetwork(n: Network | undefined): Record<FieldName, string> {
    if (!n) return { ...blank };
    // The fields take quantities as commands do, with a decimal point in every language.
    const asTyped = (text: string) => text.replace(/\s/g, "").replace(formatNumber(0.5)[1], ".");
    return {
      latency: asTyped(formatDuration(Number(n.latencyMicros))),
      jitter: asTyped(formatDuration(Number(n.jitterMicros))),
      loss: asTyped(formatPercent(n.lossPpm)),
      duplicates: asTyped(formatPercent(n.duplicatePpm)),
      reorder: asTyped(formatPercent(n.reorderPpm)),
      bandwidth: n.bytesPerSecond > 0n ? asTyped(formatSize(Number(n.bytesPerSecond))) : "0",
    };
  }

  /** The settings that have no field are those of the run. */
  function networkFromFields({ config }: Cluster): Network {
    const n = clone(NetworkSchema, config?.network ?? create(NetworkSchema));
    n.latencyMicros = BigInt(parseDurationField(typed.latency.trim(), t("The latency")));
    n.jitterMicros = BigInt(parseDurationField(typed.jitter.trim(), t("The jitter")));
    n.lossPpm = parsePercent(typed.loss.trim(), t("The loss"));
    n.duplicatePpm = parsePercent(typed.duplicates.trim(), t("The share of duplicates"));
    n.reorderPpm = parsePercent(typed.reorder.trim(), t("The share of reordered messages"));
    n.bytesPerSecond = BigInt(parseBandwidth(typed.bandwidth.trim(), t("The bandwidth")));
    return n;
  }

  async function set(networkIn: (cluster: Cluster) => Network | null): Promise<void> {
    const directions = bothDirections ? [direction, { from: direction.to, to: direction.from }] : [direction];
    error = await commands.actQuietly((cluster) => {
      const network = networkIn(cluster);
      const links = directions.map(({ from, to }) => linkState(cluster.config, from, to));
      return setLinks(links.map((link) => linkToProto({ ...link, network })));
    });
    if (!error) dialogs.link = null;
  }

  async function submit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    try {
      await set(networkFromFields);
    } catch (thrown) {
      if (!(thrown instanceof CommandSyntaxError)) throw thrown;
      error = toSentence(thrown.message);
    }
  }
</script>

<Dialog bind:open={() => dialogs.link !== null, () => (dialogs.link = null)} title={t("Link {link}", { link: linkLabel(direction.from, direction.to) })}>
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
    <label class="option"><input type="checkbox" bind:checked={bothDirections} />{t("Also for {link}", { link: linkLabel(direction.to, direction.from) })}</label>
    {#if error}<p id="link-wrong" class="bad" role="alert">{error}</p>{/if}
    <p class="muted">{t("This applies to new messages on this link. Other links do not change.")}</p>
    <div class="button-row end">
      {#if hasOwnSettings}<button class="btn" type="button" onclick={() => void set(() => null)}>{t("Use common settings")}</button>{/if}
      <button class="btn" type="button" onclick={() => (dialogs.link = null)}>{t("Cancel")}</button>
      <button class="btn primary" type="submit">{t("Set")}</button>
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
</style>
