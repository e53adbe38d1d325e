<!-- A store's values, as it has applied them. Screen readers get them from StoreLayer. -->
<script lang="ts">
  import { t, tn } from "../../../../i18n";
  import { namePut } from "../../../../model/words/describe/entries";
  import { joinFacts } from "../../../../model/words/format";
  import { isValue, putOnlyInLog, valueAt } from "../../../../model/state/shownKeys";
  import { noSelection, type Selection } from "../../../../model/navigation/selection";
  import type { KeyRecord, Peer } from "../../../../model/state/state";
  import { columnWidth, countColumns, fitText, squeeze } from "../../../widgets/fitText";
  import { pointing } from "../../../widgets/pointing";
  import type { Box } from "../layout/geometry";
  import { alignedX, type Align } from "../layout/space";
  import type { Layout } from "../layout/stageLayout";

  interface Props {
    peer: Peer;
    /** A store that is down may have a newer value in its log, and apply it again when it starts. */
    isUp: boolean;
    keys: readonly KeyRecord[];
    box: Box;
    align: Align;
    layout: Layout;
    hovered: Selection;
    onpoint: (what: Selection, inside: boolean) => void;
  }
  const { peer, isUp, keys, box, align, layout, hovered, onpoint }: Props = $props();

  const pad = 3;
  const { valueSize, valueHeight } = $derived(layout);
  const column = $derived(valueSize * columnWidth);
  const columns = $derived(Math.floor((box.width - 2 * pad) / column));
  const values = $derived(keys.map((key) => valueAt(peer, key)));
  const hasMore = $derived(peer.keysTotal > values.filter((value) => typeof value === "string").length);
  const ofAllKeys = $derived(
    peer.hasMoreKeys
      ? tn(peer.keysTotal, "one of at least {count} key", "one of at least {count} keys")
      : tn(peer.keysTotal, "one of {count} key", "one of {count} keys"),
  );

  /** The value gets the room first, then the key. */
  function fit(key: string, value: string): { key: string; value: string; x: number; width: number } {
    const shownValue = fitText(value, columns - 3 - Math.min(countColumns(key), layout.mode === "small" ? 3 : 5));
    const shownKey = `${fitText(key, columns - 3 - countColumns(shownValue))} = `;
    const [before, own] = [countColumns(shownKey), countColumns(shownValue)];
    return {
      key: shownKey,
      value: shownValue,
      x: alignedX(box, (before + own) * column + pad, align) + before * column - pad,
      width: own * column + 2 * pad,
    };
  }

  /** A remark is squeezed rather than cut to less of its subject. */
  const subjectColumnsMin = 6;
</script>

<!-- A line without an applied value. Its subject is cut, so that the words around it fit. -->
{#snippet remark(subject: string, word: (subject: string) => string, baseline: number)}
  {const room = $derived(columns - countColumns(word("k")) + 1)}
  {const text = $derived(word(fitText(subject, Math.max(subjectColumnsMin, room))))}
  <text
    style:text-anchor={align}
    x={alignedX(box, 0, align)}
    y={baseline}
    font-size={valueSize}
    {...squeeze(countColumns(text) * column, box.width)}
  >
    {text}
  </text>
{/snippet}

{#each keys as record, at (at)}
  {const { key } = $derived(record)}
  {const value = $derived(values[at])}
  {const logged = $derived(!isUp && putOnlyInLog(peer, record))}
  {const y = $derived(box.y + valueHeight * (at + 0.5))}
  {const baseline = $derived(y + valueSize * 0.35)}
  {#if value === null && isUp}
    {@render remark(key, (key) => t("no {key}", { key }), baseline)}
  {:else if logged}
    {const name = $derived(namePut(logged))}
    {@render remark(countColumns(name) <= subjectColumnsMin ? name : logged.value, (value) => t("{value} in its log", { value }), baseline)}
  {:else if value}
    {const line = $derived(fit(key, value))}
    {const of = $derived({ kind: "value", text: value } as const)}
    <g
      class={["value", { pointed: hovered.kind === "value" && isValue(value, hovered.text) }]}
      data-value={value}
      font-size={valueSize}
      {@attach pointing((inside) => onpoint(inside ? of : noSelection, inside))}
    >
      <title>{joinFacts([`${key} = ${value}`, hasMore && ofAllKeys])}</title>
      <text class="key" x={line.x + column * 0.4} y={baseline}>{line.key.replaceAll(" ", "\u00a0")}</text>
      <rect x={line.x} y={y - valueHeight / 2 + 1} width={line.width} height={valueHeight - 2} rx="6" />
      <text class="own" x={line.x + line.width / 2} y={baseline}>{line.value}</text>
    </g>
  {/if}
{/each}

<style>
  text {
    fill: var(--muted);
    font-family: var(--mono);
    text-anchor: middle;
  }
  text:not(.own) {
    paint-order: stroke;
    stroke: var(--bg);
    stroke-width: 4px;
    stroke-linejoin: round;
  }
  .key {
    text-anchor: end;
  }
  .own {
    fill: var(--text);
    font-weight: 600;
  }
  .value {
    pointer-events: auto;
  }
  rect {
    fill: var(--raised);
    stroke: var(--line-strong);
  }
  .pointed rect {
    stroke: var(--focus);
    stroke-width: 2;
  }
</style>
