/** What an activity with a history adds to the page. */
import type { PastParts } from "../../session/activity";
import PastList from "./HistoryList.svelte";
import { shownPast } from "./shownHistory.svelte";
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
