<!-- The rate of the load: the one that is asked for, which can be changed, and the one that is reached. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { setWorkloads } from "../../../model/actions/builders";
  import { commandsPerSecond, withRate } from "../../../model/actions/workloadSettings";
  import { CommandSyntaxError } from "../../../model/command/tokenizer";
  import { parseRate } from "../../../model/command/units";
  import { toSentence } from "../../../model/words/format";
  import { countedRate, observedRate } from "../../../model/state/reachedRate";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";

  /** Slow enough to be read. */
  const updateMillis = 500;

  const id = $props.id();
  const workloads = $derived(chosenRun.config?.workloads ?? []);
  const asked = $derived(Math.round(commandsPerSecond(workloads) * 10) / 10);
  const shown = $derived(String(asked < 10 ? asked : Math.round(asked)));
  let typed = $derived(shown);
  let error = $state("");

  let reached = $state<number | null>(null);
  $effect(() => {
    const read = (): void => {
      const { traffic } = contributions.activity;
      if (onScreen.hello?.live) reached = traffic ? countedRate(traffic) : null;
      else reached = observedRate(chosenRun.cluster.operations, onScreen.nowMicros);
    };
    untrack(read);
    const timer = setInterval(read, updateMillis);
    return () => clearInterval(timer);
  });

  async function change(): Promise<void> {
    try {
      const rate = parseRate(typed, workloads, onScreen.hello?.limits?.operationsPerSecondMax ?? 0);
      error = await commands.actQuietly(({ config }) => setWorkloads(withRate(config?.workloads ?? [], rate)));
    } catch (thrown) {
      if (!(thrown instanceof CommandSyntaxError)) throw thrown;
      error = toSentence(thrown.message);
    }
  }
</script>

<div class="rate">
  <label>
    <input
      class="field mono"
      inputmode="numeric"
      autocomplete="off"
      disabled={!onScreen.can(Capability.WORKLOADS)}
      aria-invalid={error !== ""}
      aria-describedby="{id}-outcome"
      bind:value={typed}
      onchange={() => void change()}
    />
    {t("commands a second")}
  </label>
  {#if error}
    <p id="{id}-outcome" class="bad" role="alert">{error}</p>
  {:else}
    <p
      id="{id}-outcome"
      class="muted"
      title={t("Commands that have succeeded. Each client waits for its response, so more clients reach more.")}
    >
      {reached === null ? t("Reached: not known yet") : t("Reached: {rate} a second", { rate: reached })}
    </p>
  {/if}
</div>

<style>
  .rate {
    margin-top: -0.3rem;
  }

  label {
    display: flex;
    align-items: center;
    gap: 0.5rem;
  }

  input {
    flex: none;
    width: 4.2rem;
  }

  p {
    margin: 0.25rem 0 0;
    font-variant-numeric: tabular-nums;
  }
</style>
