<!-- The time that is left, for everybody. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { classroom } from "./classroom.svelte";

  /** How long every page says that the time is up. */
  const timeUpMillis = 30_000;

  let nowMillis = $state(Date.now());
  const seconds = $derived(Math.max(0, Math.ceil((classroom.timerEnds - nowMillis) / 1000)));
  const text = $derived(`${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`);

  $effect(() => {
    if (classroom.timerEnds === 0) return;
    nowMillis = Date.now();
    const timer = setInterval(() => (nowMillis = Date.now()), 250);
    return () => clearInterval(timer);
  });
  $effect.pre(() => {
    if (classroom.timerEnds > 0 && Math.max(nowMillis, Date.now()) > classroom.timerEnds + timeUpMillis) classroom.timerEnds = 0;
  });
</script>

{#if classroom.timerEnds > 0}
  <span class={["timer", { over: seconds === 0 }]} role="timer" aria-label={t("Time left")}>{seconds > 0 ? text : t("Time is up")}</span>
{/if}

<style>
  .timer {
    font-size: 1.25rem;
    font-weight: 650;
    font-variant-numeric: tabular-nums;
  }

  .over {
    color: var(--candidate);
  }
</style>
