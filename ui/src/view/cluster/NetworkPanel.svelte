<script lang="ts">
  import { clone } from "@bufbuild/protobuf";
  import { t } from "../../i18n";
  import { setDisk, setNetwork } from "../../model/actions/builders";
  import { formatPercent } from "../../model/describe";
  import { formatDuration } from "../../model/format";
  import { DiskSchema, NetworkSchema } from "../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { commands } from "../session/commands";
  import { onScreen } from "../session/onScreen.svelte";
  import GlossaryTerm from "../widgets/GlossaryTerm.svelte";
  import type { GlossaryKey } from "../widgets/glossary";
  import { termName } from "../widgets/termName";
  import { sliderStops, nearestStop } from "./sliderStops";

  type Name = "latency" | "jitter" | "loss" | "write" | "fsync";

  interface SliderSetting {
    readonly name: Name;
    readonly term: GlossaryKey;
    readonly value: number;
    readonly stops: readonly number[];
    readonly enabled: boolean;
    readonly format: (value: number) => string;
  }

  const network = $derived(onScreen.config?.network);
  const disk = $derived(onScreen.config?.disk);
  const limits = $derived(onScreen.hello?.limits);
  const canNetwork = $derived(onScreen.can(Capability.CHANGE_NETWORK));
  const canDisk = $derived(onScreen.can(Capability.CHANGE_DISK));

  const sliders = $derived.by((): SliderSetting[] => {
    if (!network || !disk || !limits) return [];
    const latency = Number(network.latencyMicros);
    return [
      {
        name: "latency",
        term: "latency",
        value: latency,
        stops: sliderStops(Number(limits.latencyMicrosMin), Number(limits.latencyMicrosMax)),
        enabled: canNetwork,
        format: formatDuration,
      },
      {
        name: "jitter",
        term: "jitter",
        value: Number(network.jitterMicros),
        // A message cannot arrive before it was sent.
        stops: sliderStops(0, Math.max(0, latency - Number(limits.latencyMicrosMin))),
        enabled: canNetwork,
        format: (v) => `±${formatDuration(v)}`,
      },
      {
        name: "loss",
        term: "loss",
        value: network.lossPpm,
        stops: [0, 5e3, 1e4, 2e4, 5e4, 1e5, 1.5e5, 2e5, 3e5, 4e5, 5e5, 6e5, 8e5, 1e6].filter((v) => v <= limits.lossPpmMax),
        enabled: canNetwork,
        format: formatPercent,
      },
      {
        name: "write",
        term: "write",
        value: Number(disk.writeMicros),
        stops: sliderStops(0, Number(limits.diskMicrosMax)),
        enabled: canDisk,
        format: formatDuration,
      },
      {
        name: "fsync",
        term: "fsync",
        value: Number(disk.fsyncMicros),
        stops: sliderStops(0, Number(limits.diskMicrosMax)),
        enabled: canDisk,
        format: formatDuration,
      },
    ];
  });

  /** The value shown while the user drags, before the cluster has applied it. */
  let dragged = $state.raw<{ name: Name; value: number } | null>(null);

  function shown(slider: SliderSetting): number {
    return dragged?.name === slider.name ? dragged.value : slider.value;
  }

  async function change(slider: SliderSetting, at: number): Promise<void> {
    const value = BigInt(slider.stops[at]);
    if (slider.name === "write" || slider.name === "fsync") {
      const next = clone(DiskSchema, disk!);
      if (slider.name === "write") next.writeMicros = value;
      else next.fsyncMicros = value;
      await commands.act(setDisk(next));
    } else {
      // Keep the settings that have no slider.
      const next = clone(NetworkSchema, network!);
      if (slider.name === "latency") {
        next.latencyMicros = value;
        const jitterMax = value - limits!.latencyMicrosMin;
        if (next.jitterMicros > jitterMax) next.jitterMicros = jitterMax;
      } else if (slider.name === "jitter") next.jitterMicros = value;
      else next.lossPpm = Number(value);
      await commands.act(setNetwork(next));
    }
    dragged = null;
  }
</script>

{#if sliders.length === 0}
  <p class="muted">{t("The settings will appear when the cluster starts.")}</p>
{/if}
<div class="sliders">
  {#each sliders as slider (slider.name)}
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
        oninput={(e) => (dragged = { name: slider.name, value: slider.stops[e.currentTarget.valueAsNumber] })}
        onchange={(e) => void change(slider, e.currentTarget.valueAsNumber)}
      />
      <span class="mono value" aria-hidden="true">{slider.format(shown(slider))}</span>
    </div>
  {/each}
</div>

<style>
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
