<!--
  One message: a label or a shape on its curve. While it moves, only transforms of HTML elements change, which browsers do without the page and
  without painting anything again. A held message has two bars, a copy has a shadow behind it, and a delayed message has a clock.
-->
<script lang="ts">
  import { t, tc } from "../../../../i18n";
  import { holdReasonLabel, messageTypeName } from "../../../../model/words/describe";
  import { joinFacts } from "../../../../model/words/format";
  import type { Message } from "../../../../model/state/state";
  import { HoldReason } from "../../../../pb/sessionpb/v1/event_pb";
  import { animateAlone } from "../../../widgets/animateAlone";
  import LabelFigure from "../labels/LabelFigure.svelte";
  import type { TypesetLabel } from "../labels/typeset";
  import { pointOnCurve, type Curve, type Point } from "../layout/geometry";
  import { figureEvents, figureKey, type FigureHandlers } from "../layout/figureEvents";
  import { colourOf } from "./labelledMessages";
  import { flightAt, type RunningTime } from "./messageMotion";
  import { messageLabel, messageShape, shapePath, shownProgress } from "./messageShape";
  import { pointOnWay } from "./travellingLabels";

  interface Props extends FigureHandlers {
    message: Message;
    curve: Curve;
    /** The position of a held message on the curve. */
    heldPosition: number | null;
    /** Without one, it is a shape. */
    set: TypesetLabel | undefined;
    /** Where it stands, if that is not its position on the curve. */
    place: Point | undefined;
    /** What its label says, even if that has no room. */
    says: string | undefined;
    nowMicros: number;
    /** While it passes by itself; otherwise null. */
    time: RunningTime | null;
    scale: number;
    selected: boolean;
    highlighted: boolean;
    faded: boolean;
    reducedMotion: boolean;
    /** Whether Tab reaches this message; arrow keys move from there. */
    tabbable: boolean;
    /** It is no control. */
    passive: boolean;
    onselect: () => void;
  }
  let {
    message,
    curve,
    heldPosition,
    set,
    place,
    says,
    nowMicros,
    time,
    scale,
    selected,
    highlighted,
    faded,
    reducedMotion,
    tabbable,
    passive,
    ...handlers
  }: Props = $props();

  /** The curve is drawn with this many straight lines. */
  const flightSteps = 5;

  const shape = $derived(messageShape(message.type));
  const hasEntries = $derived(message.entryTerms.length > 0);
  const size = $derived((shape.size + (hasEntries ? 3 : message.reject ? 1 : 0)) * scale);
  /** The radius of the area that reacts to the pointer. */
  const reach = $derived(Math.max(13, size + 4));
  const width = $derived(set?.width ?? 2 * reach);
  const height = $derived(Math.max(set?.height ?? 0, 2 * reach));
  const degrees = $derived(pointOnCurve(curve, 0.5).degrees);
  const markAt = $derived(set ? `translate(${set.width / 2 - 1} ${-set.height / 2})` : `translate(${size * 0.7 + 4} ${-size * 0.7 - 4})`);
  const hasHalo = $derived(highlighted || selected || tabbable);
  const held = $derived(message.holdReason !== HoldReason.UNSPECIFIED);
  const label = $derived(
    joinFacts([
      messageLabel(message, messageTypeName(message.type)),
      held ? holdReasonLabel(message) : message.delayed && tc("a message", "delayed"),
      message.copyOf > 0 && t("copy of message {number}", { number: message.copyOf }),
      says,
    ]),
  );
  const tail = $derived(shape.colour === "heartbeat" ? 16 * scale : 40 * scale);

  let isFirst = true;
  const flight = $derived.by(() => {
    void [curve, set]; // With another one, the message continues from where it is now.
    const next = time && heldPosition === null ? flightAt(message, time, performance.now(), isFirst) : null;
    isFirst = false;
    return next;
  });
  const at = $derived(heldPosition ?? shownProgress(message, nowMicros, reducedMotion));

  function position(t: number): string {
    const { x, y } = place ?? pointOnWay(curve, t, set);
    return `translate(${x.toFixed(2)}px, ${y.toFixed(2)}px)`;
  }

  function direction(t: number): string {
    const grown = Math.min(1, (t * curve.length) / tail);
    return `rotate(${pointOnCurve(curve, t).degrees.toFixed(0)}deg) scaleX(${grown.toFixed(2)})`;
  }

  /** Puts the element on its point of the curve, and moves it from there to the end of the flight. */
  function travel(element: HTMLElement): (() => void) | undefined {
    if (!flight) {
      element.style.transform = position(at);
      return undefined;
    }
    const { from, to, durationMillis } = flight;
    const keyframes = Array.from({ length: flightSteps + 1 }, (_, i) => ({ transform: position(from + ((to - from) * i) / flightSteps) }));
    const animation = animateAlone(element, keyframes, durationMillis);
    return () => animation?.cancel();
  }
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (it is a button whenever it has a tabindex) -->
<div
  class={["message", `tint-${shape.colour}`, { hollow: shape.hollow, refused: message.reject, highlighted, faded, selected, labelled: set }]}
  role={passive ? "img" : "button"}
  tabindex={passive ? undefined : tabbable ? 0 : -1}
  aria-label={label}
  aria-pressed={selected}
  aria-haspopup="menu"
  data-message-id={message.id}
  style:width="{width}px"
  style:height="{height}px"
  style:margin="{-height / 2}px {-width / 2}px"
  onclick={handlers.onselect}
  onkeydown={(event) => figureKey(event, handlers)}
  {@attach figureEvents(handlers)}
  {@attach travel}
>
  <!-- A shape that stands still needs a tail to show its direction. -->
  {#if !reducedMotion && !held && !set && !time}
    <div
      class="tail"
      style:left="{reach - tail}px"
      style:top="{reach - size * 0.8}px"
      style:width="{tail}px"
      style:height="{size * 1.6}px"
      style:transform={direction(at)}
    ><div></div></div>
  {/if}
  <svg viewBox="{-width / 2} {-height / 2} {width} {height}">
    {#if set}
      <g transform="translate({-set.width / 2} {-set.height / 2})" style:--tint="var(--{colourOf(message)})">
        {#if message.copyOf > 0}<rect class="shadow" x="-3" y="-3" width={set.width} height={set.height} rx="11" />{/if}
        {#if hasHalo}<rect class="halo" x="-3" y="-3" width={set.width + 6} height={set.height + 6} rx="14" />{/if}
        <LabelFigure {set} {degrees} />
      </g>
    {:else}
      {#if message.copyOf > 0}
        <path class="shadow" d={shapePath(shape.shape, size)} transform="translate(-4.5 -4.5)" />
      {/if}
      {#if hasHalo}<circle class="halo" r={size + 6} />{/if}
      <path class="shape" d={shapePath(shape.shape, size)} />
    {/if}
    {#if held}
      <g transform={markAt}>
        <circle class="mark" r="6.5" />
        <path class="bars" d="M-2 -3V3M2 -3V3" />
      </g>
    {:else if message.delayed}
      <g transform={markAt}>
        <circle class="mark dial" r="6" />
        <path class="hand" d="M0 -3.5V0H2.8" />
      </g>
    {/if}
    {#if message.reject && !set}
      <path class="rejected" d="M{-size * 0.62} {size * 0.62}L{size * 0.62} {-size * 0.62}" />
    {/if}
  </svg>
</div>

<style>
  .message {
    position: absolute;
    border-radius: 50%;
    outline: none;
    cursor: pointer;
    pointer-events: auto;
    touch-action: manipulation;
    -webkit-touch-callout: none;
  }
  .labelled {
    border-radius: 11px;
  }
  /* In a paused run, layers would only have to be made again after each jump. */
  :global(.playing) .message {
    will-change: transform;
  }
  svg {
    position: absolute;
    width: 100%;
    height: 100%;
    overflow: visible;
    pointer-events: none;
    transition: opacity 250ms;
  }
  .tail {
    position: absolute;
    transform-origin: 100% 50%;
    pointer-events: none;
  }
  .tail div {
    height: 100%;
    background: linear-gradient(to right, transparent, var(--tint));
    clip-path: polygon(0 50%, 100% 0, 100% 100%);
    opacity: 0.5;
    transition: opacity 250ms;
  }
  .shape {
    fill: var(--tint);
    stroke: var(--bg);
    stroke-width: 1.5;
    stroke-linejoin: round;
    paint-order: stroke;
  }
  .hollow .shape {
    fill: var(--bg);
    stroke: var(--tint);
    stroke-width: 2.4;
    paint-order: normal;
  }
  /* A rejection is hollow with a bar. */
  .refused .shape {
    fill: var(--bg);
    stroke: var(--bad);
    stroke-width: 2.2;
    paint-order: normal;
  }
  .rejected {
    fill: none;
    stroke: var(--bad);
    stroke-width: 2.2;
    stroke-linecap: round;
  }
  .shadow {
    fill: var(--bg);
    stroke: var(--tint);
    stroke-width: 1.5;
  }
  .mark {
    fill: var(--text);
    stroke: var(--bg);
    stroke-width: 1.5;
  }
  .mark.dial {
    fill: var(--panel);
    stroke: var(--text);
    stroke-width: 1.3;
  }
  .bars,
  .hand {
    fill: none;
    stroke: var(--bg);
    stroke-width: 1.8;
    stroke-linecap: round;
  }
  .hand {
    stroke: var(--text);
    stroke-width: 1.3;
  }
  .halo {
    fill: none;
    stroke: var(--tint);
    stroke-width: 1.5;
    opacity: 0;
    transition: opacity 120ms;
  }
  .highlighted .halo {
    opacity: 0.75;
  }
  .selected .halo {
    opacity: 1;
    stroke: var(--text);
  }
  .message:focus-visible .halo {
    opacity: 1;
    stroke: var(--focus);
    stroke-width: 3;
  }
  .faded svg {
    opacity: 0.4;
  }
  .faded .tail div {
    opacity: 0.2;
  }
</style>
