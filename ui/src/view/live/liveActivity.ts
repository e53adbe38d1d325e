/** A live cluster as an activity. */
import { t, tc } from "../../i18n";
import { describeLeaderChangesWith } from "../../model/words/describe/events";
import { trafficAt, type Traffic } from "../../model/state/metricsPoints";
import { headlineOfChange } from "../../model/words/phrase";
import type { Recording } from "../../pb/sessionpb/v1/session_pb";
import { liveArchive } from "../../source/historyArchive";
import { Replays } from "../../source/recording/replays";
import { StateViewer } from "../../source/stateViewer";
import LeaderChanges from "../tools/logs/LeaderChanges.svelte";
import HealthFacts from "./connection/HealthFacts.svelte";
import LiveBadges from "./connection/LiveBadges.svelte";
import { liveConnection } from "./connection/liveConnection.svelte";
import { liveHealth } from "./connection/liveHealth.svelte";
import { LiveRequests } from "./connection/liveRequests.svelte";
import { rememberInTab, savedAddress, savedToken, websocketURL } from "./connection/serverAddress";
import StoreFacts from "./metrics/StoreFacts.svelte";
import { historyParts } from "./history/historyParts";
import HistoryStrip from "./history/HistoryStrip.svelte";
import ReplayCard from "./history/ReplayCard.svelte";
import { shownHistory } from "./history/shownHistory.svelte";
import type { Activity } from "../session/activity";
import { onScreen } from "../session/onScreen.svelte";

/** What all clusters of real stores have, also in a recording. */
export const realCluster = {
  storeDetails: StoreFacts,
  metrics: () => import("./metrics/MetricsPanel.svelte"),
} satisfies Partial<Activity>;

/** What the stores have counted at the instant on the stage. */
export const shownTraffic = (): Traffic | null => (shownHistory.replay ? null : trafficAt(liveConnection.metrics, onScreen.nowMicros));

export const realClusterWords = (): NonNullable<Activity["words"]> => ({
  about: t("These are real stores with real disks and network connections. The page plays their events slowly enough to follow."),
  starting: t("The cluster will appear here when the page is connected."),
  inPast: t("in the past: actions affect the cluster now"),
  noCommands: t("You can only watch this cluster. To send commands, connect with an operator's token."),
  noResponse: t("The connection was lost before a response arrived. Check whether the command was applied before you send it again."),
});

describeLeaderChangesWith(headlineOfChange);

/** Shows the cluster that is served at the URL of a websocket, and before that the events of a recording. */
export function liveActivity(url: string, token: string, excerpt: Recording | null = null): Activity {
  const viewer = new StateViewer();
  const live = liveConnection.createSource(url, token, viewer, excerpt);
  const replays = new Replays(live, viewer);
  const requests = new LiveRequests();
  const hasHistory = (): boolean => shownHistory.zeroMicros > 0;
  return {
    ...realCluster,
    get words() {
      return shownHistory.replay ? { ...realClusterWords(), inPast: tc("playback", "paused") } : realClusterWords();
    },
    get title() {
      return liveConnection.status ? `${liveHealth.word} – ${t("Live cluster")}` : t("Live cluster");
    },
    source: replays,
    viewer: replays.viewer,
    badge: LiveBadges,
    get headline() {
      const { connection, position } = liveConnection;
      // The health is that of now, and would contradict an earlier picture.
      const isBehind = connection.kind === "attached" && (position.paused || position.byHand);
      return shownHistory.replay || isBehind ? undefined : HealthFacts;
    },
    get explanation() {
      return shownHistory.replay ? ReplayCard : liveConnection.explained ? LeaderChanges : undefined;
    },
    get history() {
      return hasHistory() ? historyParts : undefined;
    },
    // Whoever has paused or gone back needs the strip to move among the newest events.
    get strip() {
      const { paused, byHand } = liveConnection.position;
      return hasHistory() && !shownHistory.replay && !paused && !byHand ? HistoryStrip : undefined;
    },
    get stale() {
      return shownHistory.replay ? "" : liveHealth.staleNote;
    },
    get isSampled() {
      return !shownHistory.replay && liveConnection.position.isBusy;
    },
    get traffic() {
      return shownTraffic();
    },
    get operations() {
      return requests.operations;
    },
    isRetired: (storeId) => !shownHistory.replay && (liveConnection.status?.health?.retiredStores.includes(BigInt(storeId)) ?? false),
    act: (action, send) => requests.track(action, Number(viewer.state.status?.nowMicros ?? 0n), send),
    enter(signal) {
      shownHistory.enter(replays, liveArchive(live), signal);
      liveConnection.enter(live, url, signal);
    },
  };
}

/** The cluster that the user has connected to last, or else that of the page's server. */
export function savedCluster(): Activity {
  const { address = savedAddress(), token = savedToken(address) } = liveConnection.chosen ?? {};
  rememberInTab(address);
  return liveActivity(websocketURL(address), token);
}
