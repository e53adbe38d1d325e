<!--
  A store's disk. While it works, its ring fills until the write is durable. A scheduled or active fault is shown by a
  red ring and a symbol: a full drum for a full disk, a cross for a failing write, a broken ring for a failing sync, a
  bolt for a crash.
-->
<script lang="ts">
  import type { Write } from "../../../../model/state/state";
  import { CrashMoment, DiskFault } from "../../../../pb/sessionpb/v1/fault_pb";

  interface Props {
    writes: readonly Write[];
    fault: DiskFault;
    crash: CrashMoment;
    /** The disk has its own, slower settings. */
    slow: boolean;
    nowMicros: number;
    x: number;
    y: number;
    scale: number;
  }
  let { writes, fault, crash, slow, nowMicros, x, y, scale }: Props = $props();

  const start = $derived(Math.min(...writes.map((w) => w.startedMicros)));
  const end = $derived(Math.max(...writes.map((w) => w.syncedDueMicros || w.writtenDueMicros)));
  const done = $derived(end > start ? Math.min(1, Math.max(0, (nowMicros - start) / (end - start))) : 1);
  /** The point in the ring where the write ends and the sync begins. */
  const writtenAt = $derived.by(() => {
    const [write] = writes;
    if (!write || writes.length > 1 || write.syncedDueMicros <= write.writtenDueMicros || end <= start) return null;
    return (360 * (write.writtenDueMicros - start)) / (end - start);
  });
  const faulty = $derived(fault !== DiskFault.UNSPECIFIED || crash !== CrashMoment.UNSPECIFIED);
</script>

<g class={["disk", { faulty }]} transform="translate({x} {y}) scale({scale})" aria-hidden="true">
  <circle class="plate" r="11" />
  <circle class={["track", { broken: fault === DiskFault.SYNC_ERROR }]} r="11" />
  {#if writes.length > 0}
    <circle
      class="done"
      r="11"
      pathLength="100"
      stroke-dasharray="100 200"
      stroke-dashoffset={(100 - 100 * done).toFixed(1)}
      transform="rotate(-90)"
    />
    {#if writtenAt !== null}
      <path class="notch" d="M0 -8V-14" transform="rotate({writtenAt.toFixed(0)})" />
    {/if}
  {/if}
  <path class={["drum", { full: fault === DiskFault.FULL }]} d="M-4.5 -3V3.4C-4.5 6.2 4.5 6.2 4.5 3.4V-3" />
  <ellipse class={["drum", { full: fault === DiskFault.FULL }]} cy="-3" rx="4.5" ry="2" />
  {#if fault === DiskFault.WRITE_ERROR || fault === DiskFault.SYNC_ERROR}
    <path class="cross back" d="M-6 -6L6 6M-6 6L6 -6" />
    <path class="cross" d="M-6 -6L6 6M-6 6L6 -6" />
  {/if}
  {#if crash !== CrashMoment.UNSPECIFIED}
    <path class="bolt" d="M13 -13L6 -3H11L8 6L17 -6H12L15 -13Z" />
  {/if}
  {#if slow}
    <path class="slow back" d="M-15 8q3.5 -6 7 0t7 0" />
    <path class="slow" d="M-15 8q3.5 -6 7 0t7 0" />
  {/if}
</g>

<style>
  .disk {
    pointer-events: none;
  }
  .plate {
    fill: var(--panel);
    stroke: var(--bg);
    stroke-width: 6;
  }
  .track {
    fill: none;
    stroke: var(--line);
    stroke-width: 2.5;
  }
  .faulty .track {
    stroke: var(--bad);
  }
  .track.broken {
    stroke-dasharray: 5 4;
  }
  .done {
    fill: none;
    stroke: var(--text);
    stroke-width: 2.5;
  }
  .notch {
    stroke: var(--text);
    stroke-width: 2;
  }
  .drum {
    fill: none;
    stroke: var(--text);
    stroke-width: 1.4;
  }
  .drum.full {
    fill: var(--bad);
  }
  .cross,
  .slow {
    fill: none;
    stroke: var(--bad);
    stroke-width: 2.2;
    stroke-linecap: round;
  }
  .slow {
    stroke: var(--leader);
  }
  .back {
    stroke: var(--panel);
    stroke-width: 5;
  }
  .bolt {
    fill: var(--leader);
    stroke: var(--bg);
    stroke-width: 1.5;
    paint-order: stroke;
  }
</style>
