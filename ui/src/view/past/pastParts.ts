/** What an activity with a history adds to the page. */
import type { PastParts } from "../session/activity";
import PastList from "./PastList.svelte";
import { shownPast } from "./shownPast.svelte";
import WhyEarlier from "./WhyEarlier.svelte";

export const pastParts: PastParts = {
  list: PastList,
  // A replay is what the journals say.
  get why() {
    return shownPast.replay ? undefined : WhyEarlier;
  },
  get isReplay() {
    return shownPast.replay !== null;
  },
  endReplay: () => shownPast.endReplay(),
};
