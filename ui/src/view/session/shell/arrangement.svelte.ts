/** Which panes the page has. That depends on the activity and the window, not on the cluster. */
import { MediaQuery } from "svelte/reactivity";
import { address } from "../navigation/address";
import { presenting } from "../navigation/presenting.svelte";
import { router } from "../navigation/router.svelte";
import { contributions } from "../contributions.svelte";
import { panels, type Reference } from "../panels.svelte";
import { preferences } from "../preferences.svelte";
import { isSmallScreen } from "../../widgets/smallScreen";

/**
 * playground: all panes, for any cluster. lesson: a card beside them. waiting: nothing yet.
 * listing: a card alone.
 */
type LayoutName = "playground" | "lesson" | "waiting" | "listing" | "present";

/**
 * columns: the logs and the panel are beside the stage. sheets: they open in its place. stacked:
 * they are below it, and the page scrolls.
 */
type Form = "columns" | "sheets" | "stacked";

/** As on a phone on its side, or at a zoom of 200 %. */
const lowWindow = new MediaQuery("(max-height: 520px) and (min-width: 560px)");

/** An upright tablet has room for a sheet below the stage. */
const tallWindow = new MediaQuery("(min-height: 940px)");

class Arrangement {
  readonly layout: LayoutName = $derived.by(() => {
    const { card } = contributions.activity;
    if (presenting.isOn) return "present";
    // The page was opened at a lesson, so the playground’s panels would only flash up.
    if (!router.hasPlace && router.target.kind === "learn") return "waiting";
    if (!card) return "playground";
    return card.layout === "alone" ? "listing" : "lesson";
  });

  readonly form: Form = $derived.by(() => {
    if (lowWindow.current) return "stacked";
    if (!isSmallScreen()) return "columns";
    // A lesson or a teacher speaks of stage and logs together.
    return this.layout !== "playground" || contributions.of("follows") ? "stacked" : "sheets";
  });

  readonly hasTopBar: boolean = $derived(!address.embedded && this.layout !== "waiting");

  readonly hasPanel: boolean = $derived(panels.tab !== undefined && (this.layout === "playground" || this.layout === "lesson"));

  readonly hasSheets: boolean = $derived(this.form === "sheets");

  readonly isStageCovered: boolean = $derived(this.hasSheets && panels.sheet !== null && !tallWindow.current);

  readonly showsLogs: boolean = $derived(this.hasSheets ? panels.sheet === "logs" : panels.logs === "open");

  readonly showsPanel: boolean = $derived(this.hasSheets ? panels.sheet === "panel" : !panels.isFolded);

  /** A phone has a few rows of the logs below its stage, unless a sheet, a second stage or more controls need the room. */
  readonly hasLogStrip: boolean = $derived(
    this.hasSheets && panels.logs !== "folded" && !panels.sheet && !contributions.of("beside") && !preferences.showsAllControls,
  );

  readonly reference: Reference | null = $derived(this.showsPanel ? panels.reference : null);

  readonly hasRoomBelowStage: boolean = $derived(this.form === "stacked" && this.layout === "playground");

  /** These depend on the text, and the other panes need to know what room they leave. */
  topBarHeight = $state(0);
  playbackHeight = $state(0);
  tabsHeight = $state(0);
  cardHeight = $state(0);

  toggleReference(reference: Reference): void {
    if (this.reference === reference) panels.closeDetails();
    else panels.showReference(reference);
  }

  toggleLogs(): void {
    if (this.hasSheets) panels.sheet = this.showsLogs ? null : "logs";
    else panels.logs = this.showsLogs ? "folded" : "open";
  }
}

export const arrangement = new Arrangement();
