<!-- One store: a circle in its role's colour, and its pointer and keyboard actions. StoreCaptions draws the text around it. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { skewMicros } from "../../../model/clock";
  import { describeClock, shortStoreName, storeName } from "../../../model/describe";
  import { joinFacts } from "../../../model/format";
  import { valueAt } from "../../../model/shownKeys";
  import type { KeyRecord, Peer, SnapshotTransfer, Store } from "../../../model/state";
  import StoreBadges from "./StoreBadges.svelte";
  import StoreLabel from "./StoreLabel.svelte";
  import StoreRing from "./StoreRing.svelte";
  import type { Layout, StorePlacement } from "../layout/stageLayout";
  import { figureEvents, type FigureHandlers } from "../layout/figureEvents";
  import { linesAbove, storeAppearance } from "./storeAppearance";
  import { describeStoreFaults } from "../tooltip/tooltipText";

  interface Props extends FigureHandlers {
    store: Store;
    /** The store's peer of the current region. */
    peer: Peer | undefined;
    regionId: number;
    /** A snapshot being sent to the store. */
    snapshot: SnapshotTransfer | undefined;
    keys: readonly KeyRecord[];
    owner: string | undefined;
    placement: StorePlacement;
    layout: Layout;
    selected: boolean;
    highlighted: boolean;
    nowMicros: number;
    glow: string;
    hatch: string;
    onopen: () => void;
  }
  let {
    store,
    peer,
    regionId,
    snapshot,
    keys,
    owner,
    placement,
    layout,
    selected,
    highlighted,
    nowMicros,
    glow,
    hatch,
    onopen,
    ...handlers
  }: Props = $props();

  const appearance = $derived(storeAppearance(store, peer, regionId, snapshot));
  const role = $derived(appearance.role);
  const clock = $derived(describeClock(store.clock, nowMicros));
  const label = $derived(
    joinFacts([
      t("{store} on the stage", { store: storeName(store.id) }),
      appearance.roleText,
      ...(appearance.term !== null ? [t("term {term}", { term: appearance.term })] : []),
      ...linesAbove(store, appearance, nowMicros, owner),
      ...describeStoreFaults(store),
      ...keys.flatMap((key) => {
        const value = peer && valueAt(peer, key);
        return value ? [`${key.key} = ${value}`] : [];
      }),
    ]),
  );

  const r = $derived(layout.radius);
  const clockDirection = $derived(store.clock.ratePpm !== 1_000_000 ? store.clock.ratePpm - 1_000_000 : skewMicros(store.clock, nowMicros));
</script>

<g
  class="store {role}"
  class:paused={store.paused}
  class:selected
  class:highlighted
  role="button"
  tabindex="0"
  aria-label={label}
  aria-pressed={selected}
  aria-haspopup="menu"
  data-store-id={store.id}
  transform="translate({placement.x} {placement.y})"
  onclick={handlers.onselect}
  ondblclick={onopen}
  onkeydown={handlers.onkey}
  {@attach figureEvents(handlers)}
>
  {#if role === "leader"}
    <circle class="glow" r={r * 1.7} fill="url(#{glow})" />
  {/if}
  {#key role}
    {#if role !== "follower" && role !== "none"}
      <circle class="ripple" {r} />
    {/if}
  {/key}
  <circle class="pointed" r={r + 9} />
  <circle class="body" {r} />
  {#if role === "down" || store.paused}
    <circle {r} fill="url(#{hatch})" />
  {/if}
  <StoreRing {appearance} paused={store.paused} radius={r} />
  <StoreBadges paused={store.paused} clockWrong={clock !== ""} clockDirection={Math.sign(clockDirection)} radius={r} scale={Math.min(1.3, Math.max(0.65, r / 50))} />
  <StoreLabel name={shortStoreName(store.id)} {appearance} {layout} />
</g>

<style>
  .store {
    --tint: var(--follower);
    cursor: pointer;
    outline: none;
    touch-action: manipulation;
    -webkit-touch-callout: none;
    -webkit-user-select: none;
    user-select: none;
  }
  .leader {
    --tint: var(--leader);
  }
  .candidate {
    --tint: var(--candidate);
  }
  .pre-candidate {
    --tint: var(--pre-candidate);
  }
  .down,
  .none {
    --tint: var(--down);
  }
  .learner {
    --tint: var(--learner);
  }
  .waiting {
    --tint: var(--snapshot);
  }
  .body {
    fill: var(--panel);
    transition: fill 200ms;
  }
  .store:hover .body,
  .highlighted .body {
    fill: var(--raised);
  }
  .none .body,
  .waiting .body {
    fill: var(--bg);
  }
  /* The process is not running. */
  .paused .glow {
    opacity: 0.45;
  }
  .pointed {
    fill: none;
    stroke: var(--text);
    stroke-width: 1.5;
    opacity: 0;
    transition: opacity 120ms;
  }
  .highlighted .pointed {
    stroke: var(--focus);
    stroke-width: 2;
    opacity: 1;
  }
  .selected .pointed {
    opacity: 0.9;
  }
  .store:focus-visible .pointed {
    stroke: var(--focus);
    stroke-width: 3;
    opacity: 1;
  }
  .glow {
    pointer-events: none;
  }
  .ripple {
    fill: none;
    stroke: var(--tint);
    stroke-width: 3;
    opacity: 0;
    animation: ripple 1000ms ease-out;
    pointer-events: none;
  }
  @keyframes ripple {
    from {
      transform: scale(1);
      opacity: 0.8;
    }
    to {
      transform: scale(1.6);
      opacity: 0;
    }
  }
  @media (prefers-reduced-motion: reduce) {
    .ripple {
      display: none;
    }
  }
</style>
