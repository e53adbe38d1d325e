/** What an activity with a history adds to the page. */
import type { HistoryParts } from "../../session/activity";
import HistoryList from "./HistoryList.svelte";
import { shownHistory } from "./shownHistory.svelte";
import WhyEarlier from "./WhyEarlier.svelte";

export const historyParts: HistoryParts = {
  list: HistoryList,
  // A replay is what the journals say.
  get why() {
    return shownHistory.replay ? undefined : WhyEarlier;
  },
  get isReplay() {
    return shownHistory.replay !== null;
  },
  endReplay: () => shownHistory.endReplay(),
};
