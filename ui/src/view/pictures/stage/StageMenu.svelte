<!-- The menu of a store, a link or a message: where it opens, what it offers, and where the focus goes afterwards. -->
<script lang="ts">
  import { tick } from "svelte";
  import { t } from "../../../i18n";
  import type { HasCapability } from "../../../model/actions/capabilities";
  import type { MenuAction } from "../../../model/actions/membershipActions";
  import type { Selection } from "../../../model/navigation/selection";
  import type { Cluster, Message } from "../../../model/state/state";
  import type { Menus } from "../../widgets/CommandMenu.svelte";
  import LazyMenu from "../../widgets/LazyMenu.svelte";
  import { insideItem, runItem, whyItem, type MenuItem } from "../../widgets/menuItem";
  import type { Point } from "./layout/geometry";
  import { findElement } from "./layout/stageElements";
  import { linkMidpoint, type StageLink } from "./links/linkAppearance";

  interface Props {
    stage: HTMLElement | undefined;
    links: readonly StageLink[];
    zoom: number;
    cluster: Cluster;
    regionId: number;
    nowMicros: number;
    /** Those on the stage. */
    messages: readonly Message[];
    can: HasCapability;
    awaitDevices?: readonly number[];
    /** Takes the place of a store's usual items. */
    itemsOfStore?: (storeId: number) => readonly MenuItem[];
    onopen?: (storeId: number) => void;
    onwhy?: (about: Selection) => void;
    ondetails?: (of: Selection) => void;
    /** The focus is back on the item, or on the stage if the item is gone. */
    onclose: () => void;
    onchoose: (action: MenuAction) => void;
  }
  const {
    stage,
    links,
    zoom,
    cluster,
    regionId,
    nowMicros,
    messages,
    can,
    awaitDevices,
    itemsOfStore,
    onopen,
    onwhy,
    ondetails,
    onclose,
    onchoose,
  }: Props = $props();

  /** A click this close to an item still counts as one on it. */
  const nearPixels = 4;

  interface OpenMenu {
    readonly of: Selection;
    readonly title: string;
    readonly anchor: DOMRect;
    readonly opener: HTMLElement | SVGElement | null;
    readonly isBrief?: boolean;
  }
  let menu = $state.raw<OpenMenu | null>(null);

  export const isOpen = (): boolean => menu !== null;

  /** pointer: a point in the window. */
  export function open(of: Selection, title: string, pointer: Point): void {
    const opener = findElement(stage, of);
    const { x, y } = opener ? chooseAnchor(of, opener.getBoundingClientRect(), pointer) : pointer;
    menu = { of, title, anchor: new DOMRect(x, y), opener };
  }

  /** Offers only the common actions, beside the item. */
  export function openBrief(of: Selection, title: string): void {
    const opener = findElement(stage, of);
    // The glow around a leader is no part of it.
    const body = opener?.querySelector("circle.body") ?? opener;
    if (body) menu = { of, title, anchor: body.getBoundingClientRect(), opener, isBrief: true };
  }

  /** The menu appears at the pointer. A key gives a point outside the window, and the menu then appears at the item. */
  function chooseAnchor(of: Selection, item: DOMRect, pointer: Point): Point {
    const { x, y } = pointer;
    const isWithinX = x >= item.left - nearPixels && x <= item.right + nearPixels;
    const isWithinY = y >= item.top - nearPixels && y <= item.bottom + nearPixels;
    if (isWithinX && isWithinY) return pointer;
    const midpoint = of.kind === "link" ? linkMidpoint(links, of) : null;
    if (!midpoint || !stage) return { x: item.left + item.width / 2, y: item.top + item.height / 2 };
    // A link reacts to clicks at some distance from its line.
    if (x >= 0) return pointer;
    const { left, top } = stage.getBoundingClientRect();
    return { x: left + midpoint.x * zoom, y: top + midpoint.y * zoom };
  }

  async function close(chosen: MenuAction | null): Promise<void> {
    const opener = menu?.opener;
    menu = null;
    await tick();
    (opener?.isConnected ? opener : stage)?.focus({ preventScroll: true });
    onclose();
    if (chosen) onchoose(chosen);
  }

  // A message that was delivered no longer has a menu.
  $effect(() => {
    const of = menu?.of;
    if (of?.kind === "message" && !messages.some((m) => m.id === of.id)) void close(null);
  });

  function listQuestions(of: Selection): MenuItem[] {
    if (of.kind === "link") return [];
    return [
      ...(onopen && of.kind === "store" ? [insideItem(() => onopen(of.id))] : []),
      ...(ondetails ? [{ ...runItem(t("Details"), t("all that is known about it"), () => ondetails(of)), isCommon: true }] : []),
      ...(onwhy ? [whyItem(() => onwhy(of))] : []),
    ];
  }

  function listItems({ menuActions }: Menus): readonly MenuItem[] {
    if (!menu) return [];
    if (itemsOfStore && menu.of.kind === "store") return itemsOfStore(menu.of.id);
    return [...menuActions(menu.of, cluster, regionId, can, nowMicros, awaitDevices), ...listQuestions(menu.of)];
  }
</script>

<LazyMenu title={menu?.title ?? ""} items={listItems} anchor={menu?.anchor ?? null} isBrief={menu?.isBrief} onclose={close} />
