<script lang="ts">
  import { t } from "../../../i18n";
  import { setDisk, setNetwork } from "../../../model/actions/builders";
  import type { Cluster } from "../../../model/state/state";
  import { formatPercent } from "../../../model/words/describe";
  import { formatDuration } from "../../../model/words/format";
  import type { Network } from "../../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { commands, type ActionFor } from "../../session/commands";
  import { onScreen } from "../../session/onScreen.svelte";
  import GlossaryTerm from "../../widgets/GlossaryTerm.svelte";
  import type { GlossaryKey } from "../../widgets/glossary";
  import { termName } from "../../widgets/termName";

  interface SliderSetting {
    readonly term: GlossaryKey;
    readonly value: number;
    readonly stops: readonly number[];
    readonly enabled: boolean;
    readonly format: (value: number) => string;
    readonly set: (value: number) => ActionFor;
  }

  const network = $derived(chosenRun.config?.network);
  const disk = $derived(chosenRun.config?.disk);
  const limits = $derived(onScreen.hello?.limits);
  const canNetwork = $derived(onScreen.can(Capability.CHANGE_NETWORK));
  const canDisk = $derived(onScreen.can(Capability.CHANGE_DISK));

  const sliders = $derived.by((): SliderSetting[] => {
    if (!network || !disk || !limits) return [];
    const [latency, jitter, latencyMin] = [network.latencyMicros, network.jitterMicros, limits.latencyMicrosMin].map(Number);
    // A message cannot arrive before it was sent.
    const jitterMax = (latency: number) => Math.max(0, latency - latencyMin);
    // Keep the settings that have no slider.
    const changeNetwork = (changed: Partial<Network>) => ({ config }: Cluster) => setNetwork({ ...config!.network!, ...changed });
    const diskSlider = (term: GlossaryKey, field: "writeMicros" | "fsyncMicros"): SliderSetting => ({
      term,
      value: Number(disk[field]),
      stops: sliderStops(0, Number(limits.diskMicrosMax)),
      enabled: canDisk,
      format: formatDuration,
      set: (v) => ({ config }) => setDisk({ ...config!.disk!, [field]: BigInt(v) }),
    });
    const all: SliderSetting[] = [
      {
        term: "latency",
        value: latency,
        stops: sliderStops(latencyMin, Number(limits.latencyMicrosMax)),
        enabled: onScreen.can(Capability.SLOW_LINKS),
        format: formatDuration,
        set: (v) => (cluster) => {
          const kept = Math.min(Number(cluster.config!.network!.jitterMicros), jitterMax(v));
          return changeNetwork({ latencyMicros: BigInt(v), jitterMicros: BigInt(kept) })(cluster);
        },
      },
      {
        term: "jitter",
        value: jitter,
        stops: sliderStops(0, jitterMax(latency)),
        enabled: canNetwork,
        format: (v) => `±${formatDuration(v)}`,
        set: (v) => changeNetwork({ jitterMicros: BigInt(v) }),
      },
      {
        term: "loss",
        value: network.lossPpm,
        stops: [0, 5e3, 1e4, 2e4, 5e4, 1e5, 1.5e5, 2e5, 3e5, 4e5, 5e5, 6e5, 8e5, 1e6].filter((v) => v <= limits.lossPpmMax),
        enabled: canNetwork,
        format: formatPercent,
        set: (lossPpm) => changeNetwork({ lossPpm }),
      },
      diskSlider("write", "writeMicros"),
      diskSlider("fsync", "fsyncMicros"),
    ];
    return onScreen.lacks(Capability.CHANGE_NETWORK) ? all.filter(({ term }) => term !== "jitter" && term !== "loss") : all;
  });

  /** The stops of a slider that covers several orders of magnitude: 1, 2, 3, 5 and 7.5 times each power of ten. */
  function sliderStops(min: number, max: number): number[] {
    const stops = [min];
    for (let power = 100; power <= max; power *= 10) {
      for (const factor of [1, 2, 3, 5, 7.5]) {
        const stop = power * factor;
        if (stop > min && stop < max) stops.push(stop);
      }
    }
    if (max > min) stops.push(max);
    return stops;
  }

  /** The index of the stop nearest to a value. */
  function nearestStop(stops: readonly number[], value: number): number {
    const distances = stops.map((stop) => Math.abs(stop - value));
    return distances.indexOf(Math.min(...distances));
  }

  /** The value shown while the user drags, before the cluster has applied it. */
  let dragged = $state.raw<{ term: GlossaryKey; value: number } | null>(null);

  function shown(slider: SliderSetting): number {
    return dragged?.term === slider.term ? dragged.value : slider.value;
  }

  async function change(slider: SliderSetting, at: number): Promise<void> {
    await commands.act(slider.set(slider.stops[at]));
    dragged = null;
  }
</script>

{#if sliders.length === 0}
  <p class="muted">{t("The settings will appear when the cluster starts.")}</p>
{/if}
<div class="sliders">
  {#each sliders as slider (slider.term)}
    <div class="slider">
      <span class="muted"><GlossaryTerm of={slider.term} /></span>
      <input
        type="range"
        aria-label={termName(slider.term)}
        aria-valuetext={slider.format(shown(slider))}
        min="0"
        max={slider.stops.length - 1}
        step="1"
        value={nearestStop(slider.stops, shown(slider))}
        disabled={!slider.enabled || slider.stops.length < 2}
        oninput={(e) => (dragged = { term: slider.term, value: slider.stops[e.currentTarget.valueAsNumber] })}
        onchange={(e) => void change(slider, e.currentTarget.valueAsNumber)}
      />
      <span class="mono value" aria-hidden="true">{slider.format(shown(slider))}</span>
    </div>
  {/each}
</div>
{#if onScreen.hello?.live}<p class="muted">{t("These times are added to those of the real links and disks.")}</p>{/if}

<style>
  p {
    margin: 0.4rem 0 0;
  }

  .sliders {
    display: grid;
    grid-template-columns: minmax(3.9rem, max-content) minmax(0, 1fr) 4.2rem;
    align-items: center;
    column-gap: 0.6rem;
  }
  
  .slider {
    display: contents;
  }
  
  input {
    min-width: 0;
  }

  .value {
    text-align: right;
    white-space: nowrap;
  }
</style>
