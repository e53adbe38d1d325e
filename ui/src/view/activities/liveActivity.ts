/** A live cluster as an activity. */
import { t } from "../../i18n";
import type { Recording } from "../../pb/sessionpb/v1/session_pb";
import { StateViewer } from "../../source/stateViewer";
import type { Activity } from "../session/activity";
import LeaderChanges from "../findings/LeaderChanges.svelte";
import LiveBar from "../live/LiveBar.svelte";
import { liveConnection } from "../live/liveConnection.svelte";
import { LiveRequests } from "../live/liveRequests.svelte";
import MemberMetrics from "../metrics/MemberMetrics.svelte";
import { rememberInTab, savedAddress, savedToken, websocketURL } from "../live/serverAddress";
import { describeLeaderChangesWith } from "../../model/describe/events";
import { headlineOfChange } from "../../model/phrase";

/** What all clusters of real stores have, also in a recording. */
export const realCluster = {
  storeDetails: MemberMetrics,
  metrics: () => import("../metrics/MetricsPanel.svelte"),
} satisfies Partial<Activity>;

export const realClusterWords = (): NonNullable<Activity["words"]> => ({
  about: t("These are real stores with real disks and network connections. The page plays their events slowly enough to follow."),
  starting: t("The cluster will appear here when the page is connected."),
  inPast: t("in the past: actions affect the cluster now"),
  noCommands: t("You can only watch this cluster. To send commands, connect with an operator's token."),
  noResponse: t("The connection was lost before a response arrived. Check whether the command was applied before you send it again."),
});

describeLeaderChangesWith(headlineOfChange);

/** Shows the cluster that is served at the URL of a websocket, and before that the events of a recording. */
export function liveActivity(url: string, token: string, past: Recording | null = null): Activity {
  const viewer = new StateViewer();
  const source = liveConnection.createSource(url, token, viewer, past);
  const requests = new LiveRequests();
  return {
    ...realCluster,
    get words() {
      return realClusterWords();
    },
    get title() {
      return t("Live cluster");
    },
    source,
    viewer,
    bar: LiveBar,
    get explanation() {
      return liveConnection.explained ? LeaderChanges : undefined;
    },
    get operations() {
      return requests.operations;
    },
    act: (action, send) => requests.track(action, Number(viewer.state.status?.nowMicros ?? 0n), send),
    enter: (signal) => liveConnection.enter(source, url, signal),
  };
}

/** The cluster that the user has connected to last, or else that of the page's server. */
export function savedCluster(): Activity {
  const { address = savedAddress(), token = savedToken(address) } = liveConnection.chosen ?? {};
  rememberInTab(address);
  return liveActivity(websocketURL(address), token);
}
