<!-- The client, with its command and the answer, and its line to the store that has the command. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import type { Client } from "../../../model/words/describe/client";
  import { joinFacts } from "../../../model/words/format";
  import { noSelection, type Selection } from "../../../model/navigation/selection";
  import { isValue } from "../../../model/state/shownKeys";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import { pointing } from "../../widgets/pointing";
  import { animateAlone } from "../../widgets/animateAlone";
  import { clientCurve } from "./clientCurve";
  import { countColumns, fitText, wrapText } from "../../widgets/fitText";
  import { curvePath, pointOnCurve, type Curve } from "../layout/geometry";
  import type { Layout, StorePlacement } from "../layout/stageLayout";

  interface Props {
    client: Client;
    room: NonNullable<Layout["client"]>;
    placements: ReadonlyMap<number, StorePlacement>;
    hasValues: boolean;
    /** A lesson points at the answer. */
    pointedAt: boolean;
    hovered: Selection;
    /** What a click on the card does, if anything. */
    onselect?: () => void;
    onpoint: (what: Selection, inside: boolean) => void;
  }
  const { client, room, placements, hasValues, pointedAt, hovered, onselect, onpoint }: Props = $props();

  interface Line {
    readonly kind: "title" | "command" | "answer" | "note";
    readonly text: string;
    readonly x: number;
    readonly y: number;
    readonly size: number;
  }

  const pad = 10;
  const { title, command, answer, note, tone, storeId, redirectedTo, written, read } = $derived(client);
  const gap = 8;
  const inner = $derived(room.width - 2 * pad);

  /** As in the styles below. */
  function measureAs(kind: Line["kind"], size: number): (text: string) => number {
    const face = kind === "command" ? "mono" : kind === "note" && tone !== "stale" ? "plain" : "bold";
    return (text) => canvasTheme.measure(text, size, face);
  }

  /** One part below the other beside the stores; two lines of two parts below them. */
  const lines = $derived.by((): readonly Line[] => {
    if (!room.beside) {
      const pair = (y: number, [first, second]: Line["kind"][], a: string, b: string, restSize: number): Line[] => {
        const size = !b && measureAs(first, 13)(a) > inner ? 12 : 13;
        const [widthOf, widthOfRest] = [measureAs(first, size), measureAs(second, restSize)];
        const text = fitText(a, b ? Math.max(inner - Math.ceil(widthOfRest(b)) - gap - 1, 110) : inner, widthOf);
        const x = pad + Math.ceil(widthOf(text)) + gap;
        const rest = fitText(b, room.width - pad - x, widthOfRest);
        return [
          { kind: first, text, x: pad, y, size },
          { kind: second, text: rest, x, y, size: restSize },
        ];
      };
      return [
        ...pair(18, ["title", "command"], title, command, 13),
        ...pair(37, ["answer", "note"], answer, countColumns(answer) > 24 && tone !== "stale" ? "" : note && `· ${note}`, 12),
      ];
    }
    let y = 5;
    const part = (kind: Line["kind"], text: string, size: number, linesMax: number): Line[] =>
      wrapText(text, inner, size > 14 ? 1 : linesMax, measureAs(kind, size)).map((text) => ({
        kind,
        text,
        x: pad,
        y: (y += size + 5),
        size,
      }));
    const answerSize = command && measureAs("answer", 17)(answer) <= inner ? 17 : 13;
    return [
      ...part("title", title, 14, 2),
      ...part("command", command, 13, 3),
      ...part("answer", answer, answerSize, 4),
      ...part("note", note, 12.5, 3),
    ];
  });
  const height = $derived(room.beside ? lines[lines.length - 1].y + 12 : room.height);
  const top = $derived(room.beside ? Math.max(room.y, Math.min(room.y + room.height / 2 - 50, room.y + room.height - height)) : room.y);

  const curveTo = (id: number): Curve | null => clientCurve({ ...room, y: top }, placements, id, hasValues);

  const curve = $derived(curveTo(storeId));
  const redirect = $derived(curveTo(redirectedTo));
  const busyKey = $derived(client.busyStores.join());
  const busy = $derived(busyKey.split(",").flatMap((id) => curveTo(Number(id)) ?? []));
  const isWaiting = $derived(tone === "waiting");
  const operationId = $derived(client.operation?.id);

  function placeOn(along: Curve, t: number, backwards = false): string {
    const { x, y, degrees } = pointOnCurve(along, t);
    return `translate(${x} ${y}) rotate(${degrees + (backwards ? 180 : 0)})`;
  }

  // The simulation gives commands and answers no time on the way, so they travel in wall time, as a pill with their value.
  const travelMillis = 450;
  const cargo = $derived(fitText(isWaiting ? written || command.replace(/^@\S+ /, "") : answer, 12));
  const cargoWidth = $derived(canvasTheme.measure(cargo, 12, "mono") + 12);

  function travel(element: Element): () => void {
    const way = untrack(() => Array.from({ length: 9 }, (_, i) => curve && pointOnCurve(curve, isWaiting ? i / 8 : 1 - i / 8)));
    const keyframes = way.map((p, i) => ({ transform: `translate(${p?.x}px, ${p?.y}px)`, opacity: i < 8 ? 1 : 0 }));
    const animation = animateAlone(element, keyframes, travelMillis);
    return () => animation?.cancel();
  }

  const valueOf = ({ kind, text }: Line): string | undefined =>
    [kind === "command" ? written : kind === "answer" ? read : ""].find(
      (value) => value && text.includes(fitText(value, 8).replace("…", "")),
    );
</script>

<g class="client {tone}" class:pointed-at={pointedAt}>
  {#each busy as other, at (at)}<path class="line busy" d={curvePath(other)} />{/each}
  {#if redirect}
    <path class="line redirect" d={curvePath(redirect)} />
    <path class="head redirect" d="M-9 -5L0 0L-9 5Z" transform={placeOn(redirect, 1)} />
  {/if}
  {#if curve}
    <path class="line" d={curvePath(curve)} data-client-store={storeId} />
    <path class="head" d="M-10 -5.5L0 0L-10 5.5Z" transform={placeOn(curve, isWaiting ? 1 : 0, !isWaiting)} />
  {/if}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (it is a button whenever it has a tabindex) -->
  <g
    class="card"
    role={onselect ? "button" : "img"}
    tabindex={onselect ? 0 : undefined}
    aria-label={t("Client on the stage: {facts}", { facts: joinFacts([title, command, answer, note]) })}
    transform="translate({room.x} {top})"
    onclick={onselect}
    onkeydown={(event) => (event.key === "Enter" || event.key === " ") && (event.preventDefault(), onselect?.())}
  >
    <title>{[command, answer, note].filter(Boolean).join("\n")}</title>
    <rect class="pointed" x="-4" y="-4" width={room.width + 8} height={height + 8} rx="12" />
    <rect class="body" width={room.width} {height} rx="9" />
    {#each lines as line, at (at)}
      {@const value = valueOf(line)}
      {@const of = { kind: "value", text: value ?? "" } as const}
      <text
        class={line.kind}
        class:named={value && hovered.kind === "value" && isValue(value, hovered.text)}
        x={line.x}
        y={line.y}
        font-size={line.size}
        data-value={value}
        {@attach pointing((inside) => onpoint(inside && value ? of : noSelection, inside))}
      >
        {line.text}
      </text>
    {/each}
  </g>
  {#key `${operationId} ${storeId} ${isWaiting}`}
    {#if storeId > 0}
      <g class="cargo" aria-hidden="true" {@attach travel}>
        <rect x={-cargoWidth / 2} y="-10" width={cargoWidth} height="20" rx="7" />
        <text y="4.2" font-size="12">{cargo}</text>
      </g>
    {/if}
  {/key}
</g>

<style>
  .client {
    --tone: var(--muted);
  }
  .waiting,
  .unsure {
    --tone: var(--leader);
  }
  .good {
    --tone: var(--good);
  }
  .bad,
  .stale {
    --tone: var(--bad);
  }
  .line {
    fill: none;
    stroke: var(--tone);
    stroke-width: 1.5;
  }
  .head {
    fill: var(--tone);
  }
  .line.busy {
    stroke: var(--edge);
    stroke-width: 1.2;
  }
  .line.redirect {
    stroke: var(--muted);
    stroke-dasharray: 5 5;
  }
  .head.redirect {
    fill: var(--muted);
  }
  .card {
    outline: none;
    pointer-events: auto;
  }
  .card[role="button"] {
    cursor: pointer;
  }
  .card[role="button"]:hover .body {
    stroke: var(--edge);
  }
  .body {
    fill: var(--panel);
    stroke: var(--line-strong);
  }
  .pointed {
    fill: none;
    stroke-width: 2;
  }
  .pointed-at .pointed,
  .card:focus-visible .pointed {
    stroke: var(--focus);
  }
  .title,
  .answer {
    font-weight: 650;
  }
  .command,
  .cargo text {
    font-family: var(--mono);
  }
  .answer {
    fill: var(--tone);
  }
  .idle .answer {
    font-weight: 400;
  }
  .note {
    fill: var(--muted);
  }
  .named {
    text-decoration: underline 2px var(--focus);
    fill: var(--focus);
  }
  .stale .body {
    fill: var(--bad);
    stroke: none;
  }
  .stale .card text {
    fill: var(--panel);
  }
  .stale .note {
    font-weight: 650;
  }
  .cargo {
    opacity: 0;
  }
  .cargo rect {
    fill: var(--raised);
    stroke: var(--tone);
    stroke-width: 1.5;
  }
  .cargo text {
    text-anchor: middle;
  }
</style>
