/** Which layout the page has, and where its parts go that have more than one place. */
import { presenting } from "../navigation/presenting.svelte";
import { router } from "../navigation/router.svelte";
import { contributions } from "../session/contributions.svelte";
import { reference } from "../session/reference.svelte";
import { sharedSelection } from "../session/sharedSelection.svelte";
import { besideStage } from "../timeline/activeTab.svelte";
import { isMapBeside } from "../timeline/chart/isChartOpen";

/** playground: all panels, for any cluster. lesson: a card beside the stage. opening: a card above it. listing: a card alone. */
export type LayoutName = "playground" | "lesson" | "opening" | "listing" | "present";

class Arrangement {
  /** The page was opened at a lesson, so the playground’s panels would only flash up. */
  readonly awaitsLesson: boolean = $derived(!router.hasPlace && router.target.kind === "learn");

  readonly layout: LayoutName = $derived.by(() => {
    const { card } = contributions.activity;
    if (presenting.isOn) return "present";
    if (this.awaitsLesson || card?.layout === "opening") return "opening";
    if (!card) return "playground";
    return card.layout === "alone" ? "listing" : "lesson";
  });

  readonly areDetailsOpen: boolean = $derived(reference.shown !== "none" || sharedSelection.selected.kind !== "none");

  readonly showsInspector: boolean = $derived.by(() => {
    const isAskedFor = contributions.activity.guided === true && reference.shown !== "none";
    return contributions.shows("details") || contributions.shows("events") || isAskedFor;
  });

  /** What a low window has in the inspector's column. */
  readonly atSide: ReturnType<typeof besideStage> = $derived(contributions.shows("timeline") ? besideStage() : "nothing");
  readonly hasMapAtSide: boolean = $derived(this.showsInspector && isMapBeside());

  /** On a small screen, details open above the playback controls. */
  playbackHeight = $state(0);
}

export const arrangement = new Arrangement();
