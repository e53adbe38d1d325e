/** Which events the list has. Any panel may read it. */
import { groupsInDetail, type EventFilter } from "../../model/eventLog/eventFilter";
import { eventGroups } from "../../model/eventLog/eventLog";
import { current } from "./current.svelte";
import { onScreen } from "./onScreen.svelte";
import { preferences } from "./preferences.svelte";
import { sharedSelection } from "./sharedSelection.svelte";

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
  readonly filter = $derived<EventFilter>({
    groups: onScreen.isInferred ? allGroups : preferences.eventGroups,
    regionId: this.#regionId,
    hasHistory: current.activity.history !== undefined,
  });
  /**
   * Where Next event and Previous event stop. They go by single events, even while the list has only what matters. The inside of a store
   * shows all its regions, and nothing of the other stores.
   */
  readonly stepFilter = $derived.by((): EventFilter => {
    const filter = { ...this.filter, groups: this.filter.groups ?? groupsInDetail };
    // A store that does nothing has no next event to wait for.
    const opened = onScreen.cluster.stores.find(({ id, up, paused }) => id === sharedSelection.opened && up && !paused);
    return opened ? { ...filter, regionId: 0, openedStore: opened.id } : filter;
  });

  closeFilter(): void {
    this.isFilterOpen = false;
    this.search = "";
  }
}

export const eventList = new EventList();
