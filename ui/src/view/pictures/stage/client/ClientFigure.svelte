<!-- The client, with its command and the answer, and its line to the store that has the command. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../../i18n";
  import { countEarlier, type Client } from "../../../../model/words/describe/client";
  import { joinFacts, withDetail } from "../../../../model/words/format";
  import { noSelection, type Selection } from "../../../../model/navigation/selection";
  import { isValue } from "../../../../model/state/shownKeys";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
  import { pointing } from "../../../widgets/pointing";
  import { animateAlone } from "../../../widgets/animateAlone";
  import { termColour } from "../../../widgets/termColour";
  import { cardHeightMin, cardTop } from "./clientCurve";
  import { countColumns, fitText, wrapText } from "../../../widgets/fitText";
  import { curvePath, pointOnCurve, type Curve } from "../layout/geometry";
  import type { Layout } from "../layout/stageLayout";

  interface Props {
    client: Client;
    room: NonNullable<Layout["client"]>;
    curveTo: (storeId: number) => Curve | null;
    /** The last step was the command's arrival, or its answer. */
    isLastStep: boolean;
    /** Messages have arrows, which matter more than the line of an earlier answer. */
    recedes: boolean;
    /** The term of the store that has the command, in whose colour it travels. */
    term: number;
    /** A lesson points at the answer. */
    pointedAt: boolean;
    hovered: Selection;
    /** What a click on the card does, if anything. */
    onselect?: () => void;
    onpoint: (what: Selection, inside: boolean) => void;
  }
  const { client, room, curveTo, isLastStep, recedes, term, pointedAt, hovered, onselect, onpoint }: Props = $props();

  interface Line {
    readonly kind: "title" | "command" | "answer" | "note" | "earlier";
    readonly text: string;
    readonly x: number;
    readonly y: number;
    readonly size: number;
    /** Of an earlier command. */
    readonly tone?: Client["tone"];
  }

  const pad = 10;
  const { title, command, answer, note, tone, storeId, redirectedTo, written, read, earlier } = $derived(client);
  const earlierTexts = $derived(earlier.map(({ command, state }) => withDetail(command, state)));
  const gap = 8;
  const linePixels = 17;
  const framePixels = 19;
  const top = $derived(cardTop(room));
  const inner = $derived(room.width - 2 * pad);

  /** As in the styles below. */
  function measureAs(kind: Line["kind"], size: number): (text: string) => number {
    const face = kind === "command" ? "mono" : kind === "earlier" || (kind === "note" && tone !== "stale") ? "plain" : "bold";
    return (text) => canvasTheme.measure(text, size, face);
  }

  /** One part below the other beside the stores; two lines of two parts below them. */
  const lines = $derived.by((): readonly Line[] => {
    if (!room.beside) {
      const pair = (y: number, [first, second]: Line["kind"][], a: string, b: string, restSize: number, taken = 0): Line[] => {
        const size = !b && measureAs(first, 13)(a) > inner ? 12 : 13;
        const [widthOf, widthOfRest] = [measureAs(first, size), measureAs(second, restSize)];
        const text = fitText(a, b ? Math.max(inner - taken - Math.ceil(widthOfRest(b)) - gap - 1, 110) : inner, widthOf);
        const x = pad + Math.ceil(widthOf(text)) + gap;
        const rest = fitText(b, room.width - pad - taken - x, widthOfRest);
        return [
          { kind: first, text, x: pad, y, size },
          { kind: second, text: rest, x, y, size: restSize },
        ];
      };
      // The earlier commands are at the end of the first line: by name if they fit, and otherwise as a count.
      const widthOf = measureAs("earlier", 12);
      const free = inner - measureAs("title", 13)(title) - measureAs("command", 13)(command) - 3 * gap;
      const text = widthOf(joinFacts(earlierTexts)) <= free || earlier.length === 0 ? joinFacts(earlierTexts) : countEarlier(earlier);
      const width = Math.ceil(widthOf(text));
      return [
        ...pair(18, ["title", "command"], title, command, 13, text ? width + gap : 0),
        ...pair(37, ["answer", "note"], answer, countColumns(answer) > 24 && tone !== "stale" ? "" : note && `· ${note}`, 12),
        ...(text ? [{ kind: "earlier", text, x: room.width - pad - width, y: 18, size: 12, tone: earlier[0].tone } as const] : []),
      ];
    }
    const answerSize = command && measureAs("answer", 17)(answer) <= inner ? 17 : 13;
    // Each part has one line. Those that the room has beyond that go to the parts that matter most.
    const parts = [title, command, answer, note, earlier.length].filter(Boolean).length;
    let spareLines = Math.floor((room.y + room.height - top - framePixels) / linePixels) - parts;
    const part = (kind: Line["kind"], text: string, size: number, linesMax: number): Omit<Line, "y">[] => {
      const texts = wrapText(text, inner, Math.min(linesMax, 1 + Math.max(0, spareLines)), measureAs(kind, size));
      spareLines -= Math.max(0, texts.length - 1);
      return texts.map((text) => ({ kind, text, x: pad, size }));
    };
    const answerLines = part("answer", answer, answerSize, 4);
    const noteLines = part("note", note, 12.5, 3);
    const commandLines = part("command", command, 13, 3);
    const titleLines = part("title", title, 14, 2);
    let y = 4;
    return [...titleLines, ...commandLines, ...answerLines, ...noteLines, ...listEarlier(1 + Math.max(0, spareLines))].map((line) => ({
      ...line,
      y: (y += line.size + 4),
    }));
  });

  /** As many earlier commands as fit are named, and the rest are counted. */
  function listEarlier(linesMax: number): Omit<Line, "y">[] {
    const widthOf = measureAs("earlier", 12);
    const lineOf = (text: string, tone: Client["tone"]): Omit<Line, "y"> => ({ kind: "earlier", text, x: pad, size: 12, tone });
    const listed: Omit<Line, "y">[] = [];
    for (const [at, { command, state, tone }] of earlier.entries()) {
      const texts = widthOf(earlierTexts[at]) <= inner ? [earlierTexts[at]] : [fitText(command, inner, widthOf), state];
      const countLines = at < earlier.length - 1 ? 1 : 0;
      if (listed.length + texts.length + countLines > linesMax)
        return [...listed, lineOf(fitText(countEarlier(earlier.slice(at)), inner, widthOf), tone)];
      listed.push(...texts.map((text) => lineOf(text, tone)));
    }
    return listed;
  }

  /** The card's name has the words that are in view, and its tooltip has all commands. */
  const shownEarlier = $derived(lines.filter(({ kind }) => kind === "earlier").map(({ text }) => text));
  const height = $derived(room.beside ? Math.max(cardHeightMin, lines[lines.length - 1].y + 10) : room.height);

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

<g
  class={[
    "client",
    tone,
    { "pointed-at": pointedAt, "last-step": isLastStep, recedes: recedes && !isLastStep && !isWaiting && !pointedAt },
  ]}
>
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
    aria-label={t("Client on the stage: {facts}", { facts: joinFacts([title, command, answer, note, ...shownEarlier]) })}
    transform="translate({room.x} {top})"
    onclick={onselect}
    onkeydown={(event) => (event.key === "Enter" || event.key === " ") && (event.preventDefault(), onselect?.())}
  >
    <title>{[command, answer, note, ...earlierTexts].filter(Boolean).join("\n")}</title>
    <rect class="pointed" x="-4" y="-4" width={room.width + 8} height={height + 8} rx="12" />
    <rect class="body" width={room.width} {height} rx="9" />
    {#each lines as line, at (at)}
      {const value = $derived(valueOf(line))}
      {const of = $derived({ kind: "value", text: value ?? "" } as const)}
      <text
        class={[line.kind, line.tone, { named: value && hovered.kind === "value" && isValue(value, hovered.text) }]}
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
        <rect
          x={-cargoWidth / 2}
          y="-10"
          width={cargoWidth}
          height="20"
          rx="4"
          style:stroke={isWaiting && written ? termColour(term) : undefined}
        />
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
  .last-step [data-client-store] {
    stroke-width: 3;
  }
  .recedes > :is(.line, .head) {
    opacity: 0.25;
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
  .answer,
  .earlier {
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
    fill: var(--panel);
    stroke: var(--tone);
    stroke-width: 1.5;
  }
  .cargo text {
    text-anchor: middle;
  }
</style>
