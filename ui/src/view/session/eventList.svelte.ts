/** Which events the list has. Any panel may read it; stepping goes from one of these events to the next. */
import { countFilteredEvents, filterEventsBefore, groupsInDetail, type EventFilter } from "../../model/history/eventFilter";
import { eventGroups, type HistoryEvent } from "../../model/history/history";
import { current } from "./current.svelte";
import { onScreen } from "./onScreen.svelte";
import { preferences } from "./preferences.svelte";

const allGroups = new Set(eventGroups);

class EventList {
  /** The list also shows events of other regions. */
  allRegions = $state(false);
  /** These outlast a look at another tab. */
  isFilterOpen = $state(false);
  search = $state("");
  /** The last event in the list. It follows onScreen.seq, but during playback at a readable rate. */
  readonly seq = $derived(current.listSeq);
  readonly #regionId = $derived(this.allRegions || onScreen.regions.length < 2 ? 0 : onScreen.regionId);
  /** The event that a paused page shows, whether it matters or not. */
  readonly #shownWhilePaused = $derived.by(() => {
    if (onScreen.playing) return Infinity;
    const filter = { groups: groupsInDetail, regionId: this.#regionId, detailedFrom: 0 };
    return filterEventsBefore(onScreen.history, filter, this.seq, 1)[0]?.seq ?? Infinity;
  });
  /** A list of what matters also has the events that the user steps through. */
  readonly filter = $derived<EventFilter>({
    groups: onScreen.isInferred ? allGroups : preferences.eventGroups,
    regionId: this.#regionId,
    detailedFrom: Math.min(current.steppedFrom, this.#shownWhilePaused),
    hasHistory: current.activity.past !== undefined,
  });

  closeFilter(): void {
    this.isFilterOpen = false;
    this.search = "";
  }

  before(seq: number, max = 2, seqMin = 0): HistoryEvent[] {
    return filterEventsBefore(onScreen.history, this.filter, seq, max, seqMin);
  }

  total(seq: number): number {
    return countFilteredEvents(onScreen.history, this.filter, seq);
  }
}

export const eventList = new EventList();
