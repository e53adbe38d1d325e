<!-- What is inside a store's circle: its name, a leader's crown, and if there is room its role and term. -->
<script lang="ts">
  import { t } from "../../../../i18n";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
  import { squeeze } from "../../../widgets/fitText";
  import type { Layout } from "../layout/stageLayout";
  import type { StoreAppearance } from "./storeAppearance";

  interface Props {
    name: string;
    appearance: StoreAppearance;
    layout: Layout;
  }
  let { name, appearance, layout }: Props = $props();

  const r = $derived(layout.radius);
  const mode = $derived(layout.mode);
  const idSize = $derived(Math.min(mode === "full" ? r * 0.42 : mode === "medium" ? 17 : r >= 22 ? 15 : 13, (r * 2.6) / name.length));
  const wordSize = $derived(mode === "full" ? Math.max(12, r * 0.24) : 12);
  const crownY = $derived(mode === "full" ? -Math.max(r * 0.53, 25.5) : -r * 0.52);
  const crownSize = $derived(mode === "full" ? r * 0.17 : Math.max(5, r * 0.19));
  /** Words cannot become smaller, so they begin higher in a smaller circle. */
  const lift = $derived(mode === "full" ? Math.max(0, 50 - r) * 0.4 : 0);
  const idY = $derived(mode === "full" ? r * 0.02 - lift : mode === "medium" ? 3 : idSize * 0.36);
  const badge = $derived(appearance.role === "leader");
</script>

{#snippet line(kind: "role-text" | "term", text: string, y: number, size: number)}
  {const width = $derived(canvasTheme.measure(text, size, kind === "term" ? "mono" : "plain"))}
  <text class={kind} {y} font-size={size} {...squeeze(width, 2 * Math.sqrt(r * r - y * y) - 6)}>{text}</text>
{/snippet}

<g class={appearance.role}>
  {#if appearance.role === "leader" && (mode !== "small" || r >= 24)}
    <path
      class="crown"
      transform="translate(0 {crownY}) scale({crownSize / 10})"
      d="M-11 7.5L-13 -5L-6 0.5L0 -8L6 0.5L13 -5L11 7.5Z"
    />
  {/if}

  <text class="id" y={idY + (mode !== "full" || badge ? 0 : -r * 0.04)} font-size={idSize}>{name}</text>
  {#if mode === "full" && appearance.lines}
    {#each appearance.lines as text, at (at)}{@render line("role-text", text, r * 0.3 + 15 * at, 12)}{/each}
  {:else if mode === "full"}
    {@render line("role-text", appearance.roleText, r * 0.3 - lift * 0.3, wordSize)}
    {#if appearance.term !== null}
      {@render line("term", t("term {term}", { term: appearance.term }), r * 0.3 + wordSize * 1.32 - lift * 0.6, wordSize)}
    {/if}
  {:else if mode === "medium" && appearance.term !== null}
    {@render line("term", appearance.term < 1000 ? t("term {term}", { term: appearance.term }) : String(appearance.term), 19, 12)}
  {/if}
</g>

<style>
  .crown {
    fill: var(--role);
    stroke: var(--role);
    stroke-width: 1.5;
    stroke-linejoin: round;
  }
  text {
    text-anchor: middle;
    pointer-events: none;
  }
  .id {
    font-weight: 680;
    letter-spacing: -0.01em;
  }
  .role-text {
    fill: var(--role);
    font-weight: 520;
  }
  .term {
    fill: var(--muted);
    font-family: var(--mono);
    font-weight: 400;
  }
  .down .id,
  .none .id,
  .waiting .id {
    fill: var(--muted);
  }
</style>
