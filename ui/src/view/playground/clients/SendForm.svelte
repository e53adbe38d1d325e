<!-- A command on one key, put together without typing. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t, tc } from "../../../i18n";
  import { commandLineOf, keyVerbs, suggestPair, writes, type KeyVerb } from "../../../model/command/keyForm";
  import { parseCommand, type CommandLimits } from "../../../model/command/parseCommand";
  import { cutText } from "../../../model/state/bytes";
  import { formatCommand, storeName } from "../../../model/words/describe";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import Choices from "../../widgets/Choices.svelte";

  interface Props {
    firstVerb: KeyVerb;
    limits: CommandLimits;
    onsend: (line: string) => void;
    onclose: () => void;
  }
  const { firstVerb, limits, onsend, onclose }: Props = $props();

  const id = $props.id();
  const lineShownMax = 300;

  const listed = contributions.of("operations");
  const own = listed ?? onScreen.cluster.operations.filter((o) => o.workloadClient === 0);
  const suggested = suggestPair(own);
  /** The commands of a live cluster cannot be followed. */
  const followable = listed ? undefined : own.at(-1);

  let verb = $state(untrack(() => firstVerb));
  let key = $state(suggested.key);
  let value = $state(suggested.value);
  let storeId = $state(0);

  const names: Record<KeyVerb, string> = $derived({
    put: tc("a key", "Write"),
    get: tc("a key", "Read"),
    seek: tc("a key", "Seek"),
    delete: tc("a key", "Delete"),
  });
  const effects: Record<KeyVerb, string> = $derived({
    put: t("Stores the value under the key."),
    get: t("Returns the value of the key."),
    seek: t("Returns the first key from this one on, with its value."),
    delete: t("Removes the key and its value."),
  });
  const verbs = $derived(keyVerbs.filter((each) => !writes(each) || !onScreen.lacks(Capability.PROPOSE)));
  const receivers = $derived([
    { value: 0, name: t("The leader") },
    ...limits.storeIds.map((store) => ({ value: store, name: storeName(store) })),
  ]);
  const line = $derived(commandLineOf({ verb, key, value, storeId }));
  const parsed = $derived(parseCommand(line, limits));

  function send(event: SubmitEvent): void {
    event.preventDefault();
    if (parsed.kind === "invalid") return;
    onsend(line);
    onclose();
  }

  function follow(operationId: number): void {
    panels.inspect({ kind: "operation", id: operationId });
    onclose();
  }
</script>

{#snippet field(name: string, label: string, get: () => string, set: (text: string) => void)}
  <div>
    <label for="{id}-{name}">{label}</label>
    <input
      id="{id}-{name}"
      class="field mono"
      autocomplete="off"
      autocapitalize="off"
      autocorrect="off"
      spellcheck="false"
      bind:value={get, set}
    />
  </div>
{/snippet}

<form onsubmit={send}>
  <Choices label={t("What to do")} choices={verbs.map((each) => ({ value: each, name: names[each] }))} bind:value={verb} />
  <p class="muted">{effects[verb]}</p>
  <div class="pair">
    {@render field(
      "key",
      t("Key"),
      () => key,
      (text) => (key = text),
    )}
    {#if verb === "put"}{@render field(
        "value",
        t("Value"),
        () => value,
        (text) => (value = text),
      )}{/if}
  </div>
  <Choices label={t("Send to")} choices={receivers} bind:value={storeId} />
  {#if parsed.kind === "invalid"}
    <p class="bad" role="alert">{parsed.sentence}</p>
  {:else}
    <p class="line">
      <span class="muted">{t("The same as typing:")}</span>
      <code translate="no">{cutText(line, lineShownMax)}{line.length > lineShownMax ? "…" : ""}</code>
    </p>
  {/if}
  <div class="button-row end sticky">
    {#if followable}
      <button class="btn" type="button" title={formatCommand(followable)} onclick={() => follow(followable.id)}>
        {t("Follow your last command")}
      </button>
    {/if}
    <!-- svelte-ignore a11y_autofocus -->
    <button class="btn primary" type="submit" autofocus disabled={parsed.kind === "invalid"}>{t("Send")}</button>
  </div>
</form>

<style>
  .pair {
    display: grid;
    grid-template-columns: repeat(2, minmax(0, 1fr));
    gap: 0.6rem;
  }

  .pair label {
    display: block;
    margin-bottom: 0.4rem;
  }

  .line {
    overflow-wrap: anywhere;
  }

  code {
    font-family: var(--mono);
    white-space: pre-wrap;
  }
</style>
