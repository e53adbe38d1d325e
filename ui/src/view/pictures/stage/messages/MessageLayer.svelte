<!-- The messages between stores: those in flight, those held, and briefly those just lost. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../../i18n";
  import { messageTypeName, storeName } from "../../../../model/words/describe";
  import type { Selection } from "../../../../model/navigation/selection";
  import type { Cluster, LostMessage, Message } from "../../../../model/state/state";
  import LostMessageFigure from "./LostMessageFigure.svelte";
  import MessageFigure from "./MessageFigure.svelte";
  import type { TypesetLabel } from "../labels/typeset";
  import { findEndedMessages, fadingMax } from "./endedMessages";
  import type { Curve, Point } from "../layout/geometry";
  import type { HeldMessageLayout } from "./heldMessageLayout";
  import type { RunningTime } from "./messageMotion";
  import { isMessageAbout, findElement, neighbour } from "../layout/stageElements";
  import type { StageFocus } from "../layout/stageFocus";

  interface Props {
    focus: StageFocus;
    cluster: Cluster;
    regionId: number;
    /** The messages of the region. */
    messages: readonly Message[];
    heldLayout: HeldMessageLayout;
    curveOf: (message: Message) => Curve;
    /** The label of a message, if it has one. */
    labelOf: (message: Message) => TypesetLabel | undefined;
    /** Where a message stands, if a label decides that. */
    placeOf: (message: Message) => Point | undefined;
    /** What the labels say, by id. */
    facts: ReadonlyMap<number, string>;
    nowMicros: number;
    time: RunningTime | null;
    scale: number;
    reducedMotion: boolean;
    playing: boolean;
    /** The messages are no controls. */
    passive: boolean;
    selection: Selection;
    hovered: Selection;
    /** Receives the focus when no message is left. */
    stage: HTMLElement | undefined;
    onclick: (of: Selection, title: string) => void;
    onpoint: (of: Selection, inside: boolean) => void;
    onmenu: (of: Selection, title: string, x: number, y: number) => void;
  }
  let {
    focus,
    cluster,
    regionId,
    messages,
    heldLayout,
    curveOf,
    labelOf,
    placeOf,
    facts,
    nowMicros,
    time,
    scale,
    reducedMotion,
    playing,
    passive,
    selection,
    hovered,
    stage,
    onclick,
    onpoint,
    onmenu,
  }: Props = $props();

  const isShown = (m: Message) => m.regionId === regionId || m.regionId === 0;
  const shown = $derived(heldLayout.hidden.size > 0 ? messages.filter((m) => !heldLayout.hidden.has(m.id)) : messages);

  // Lost messages stay visible briefly, in wall time. After a jump in time, only those lost at that moment do.
  let lostShown = $state.raw<readonly LostMessage[]>([]);
  let before: Cluster | null = null;
  $effect.pre(() => {
    const now = cluster;
    untrack(() => {
      if (before?.seq !== now.seq) {
        const { continuous, lost } = findEndedMessages(before, now, playing);
        const here = lost.filter((l) => isShown(l.message));
        if (!continuous) lostShown = here;
        else if (here.length > 0) lostShown = [...lostShown, ...here].slice(-fadingMax);
      }
      before = now;
    });
  });

  $effect.pre(() => {
    // Also runs when the region changes.
    void regionId;
    untrack(() => {
      lostShown = lostShown.filter((l) => isShown(l.message));
    });
  });

  const fading = $derived(
    hovered.kind === "message" || hovered.kind === "store" || hovered.kind === "link" ? messages.some((m) => isMessageAbout(m, hovered)) : false,
  );

  // Keyboard: ← and → are for time, ↑ and ↓ move between messages.
  let group: HTMLElement | undefined = $state();
  let current = $state(0);
  let focused = 0;
  const tabbable = $derived(shown.some((m) => m.id === current) ? current : (shown[0]?.id ?? 0));
  const figure = (message: number) => findElement(group, { kind: "message", id: message });
  /** A figure loses the focus while it is removed, and can no longer read a {const} tag then. */
  const selectionOf = ({ id }: Message): Selection => ({ kind: "message", id });
  const titleOf = (m: Message) => `${messageTypeName(m.type)} ${storeName(m.from)} → ${storeName(m.to)}`;

  // After a jump to other messages, the same elements show them, which is faster than creating new ones.
  let keysBefore = new Map<number, number>();
  let keysMade = 0;
  const keys = $derived.by(() => {
    const free = playing || focused !== 0 || shown.some((m) => keysBefore.has(m.id)) ? [] : [...keysBefore.values()];
    return (keysBefore = new Map(shown.map((m, at) => [m.id, keysBefore.get(m.id) ?? free[at] ?? ++keysMade])));
  });

  function onFocus(message: number, inside: boolean): void {
    if (inside) {
      current = focused = message;
      return;
    }
    // A delivered message loses the focus, too; that is handled below.
    setTimeout(() => {
      if (focused === message && figure(message)) focused = 0;
    });
  }

  // When the focused message is delivered, the next one receives the focus.
  $effect(() => {
    const all = shown;
    untrack(() => {
      if (focused === 0 || all.some((m) => m.id === focused)) return;
      const left = focused;
      focused = 0;
      if (document.activeElement !== document.body && document.activeElement !== null) return;
      const next = all.find((m) => m.id > left) ?? all[0];
      (next ? figure(next.id) : stage)?.focus({ preventScroll: true });
    });
  });
</script>

<div role="group" aria-label={t("Messages in flight")} bind:this={group}>
  <svg>
    {#each lostShown as lost (lost.seq)}
      <LostMessageFigure {lost} {scale} curve={curveOf(lost.message)} onfaded={() => (lostShown = lostShown.filter((l) => l !== lost))} />
    {/each}
  </svg>
  {#each shown as message (keys.get(message.id))}
    {const isLit = $derived(isMessageAbout(message, hovered))}
    <MessageFigure
      {message}
      curve={curveOf(message)}
      heldPosition={heldLayout.positions.get(message.id) ?? null}
      set={labelOf(message)}
      place={placeOf(message)}
      says={facts.get(message.id)}
      {nowMicros}
      {time}
      {scale}
      {reducedMotion}
      selected={selection.kind === "message" && selection.id === message.id}
      highlighted={isLit || (hovered.kind === "none" && selection.kind === "entry" && isMessageAbout(message, selection))}
      faded={(fading && !isLit) || focus.dimsMessage(message.id)}
      {passive}
      tabbable={message.id === tabbable}
      onselect={() => onclick(selectionOf(message), titleOf(message))}
      onpoint={(inside) => onpoint(selectionOf(message), inside)}
      onfocuschange={(inside) => {
        onFocus(message.id, inside);
        onpoint(selectionOf(message), inside);
      }}
      onmenu={(x, y) => onmenu(selectionOf(message), titleOf(message), x, y)}
      onstep={(by) => figure(neighbour(shown, message, by).id)?.focus()}
    />
  {/each}
</div>

<style>
  svg {
    position: absolute;
    width: 100%;
    height: 100%;
    overflow: visible;
  }
</style>
