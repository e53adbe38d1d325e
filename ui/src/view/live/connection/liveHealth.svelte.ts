/** How the live cluster is now, whatever the stage shows, and how well the page knows that. */
import { t, tc } from "../../../i18n";
import { redundancy, type Redundancy } from "../../../model/words/describe/redundancy";
import { formatAge } from "../../../model/words/format";
import { listRegions } from "../../../model/state/regions";
import { HealthState } from "../../../pb/sessionpb/v1/session_pb";
import { liveConnection } from "./liveConnection.svelte";
import { formatTimeOfDay } from "../../widgets/timeOfDay";

/** A picture that is later than this says so. Beyond staleMicrosMin, it also looks stale. */
export const lateMicrosMin = 1_500_000;
const staleMicrosMin = 2_500_000;

class LiveHealth {
  readonly regions = $derived(liveConnection.cluster ? listRegions(liveConnection.cluster) : []);
  readonly #isJudged = $derived(liveConnection.status?.health !== undefined);
  /** Without the server's judgment, as for a class or another program, the page counts the replicas itself. */
  readonly replicas = $derived.by((): Redundancy | null => {
    const { cluster, lostReplicas } = liveConnection;
    return cluster && !this.#isJudged ? redundancy(cluster, this.regions, cluster.allRegions ? [] : lostReplicas) : null;
  });
  /** Alarms of etcd, and members that are out of reach. */
  readonly problems = $derived(new Set(liveConnection.metrics.at(-1)?.members.flatMap((m) => m.problems)));

  readonly isStale = $derived(
    liveConnection.status !== null && (liveConnection.connection.kind !== "attached" || liveConnection.lateMicros > staleMicrosMin),
  );

  /** UNSPECIFIED if it is not known. */
  readonly state = $derived.by((): HealthState => {
    const { status, isSilent } = liveConnection;
    if (!status || isSilent) return HealthState.UNSPECIFIED;
    if (status.health) return status.health.state;
    const isUnreached = status.unreachable.length >= Math.max(1, liveConnection.hello?.live?.stores.length ?? 0);
    if (isUnreached || this.replicas?.available === false) return HealthState.UNAVAILABLE;
    if (!this.replicas) return HealthState.UNSPECIFIED;
    return this.replicas.full && this.problems.size === 0 ? HealthState.HEALTHY : HealthState.DEGRADED;
  });

  /** As `raftplay ctl status` says it. */
  readonly word = $derived.by(() => {
    switch (this.state) {
      case HealthState.HEALTHY:
        return tc("health", "Healthy");
      case HealthState.DEGRADED:
        return tc("health", "Degraded");
      case HealthState.UNAVAILABLE:
        return tc("health", "Unavailable");
      default:
        return t("Health unknown");
    }
  });

  /** What the stage says about a picture that is stale; otherwise empty. */
  readonly staleNote = $derived.by(() => {
    if (!this.isStale) return "";
    const { status, lateMicros } = liveConnection;
    const age = formatAge(lateMicros);
    if (!status?.wallMicros) return t("This picture is {age} old", { age });
    return t("This picture is {age} old, from {time}", { age, time: formatTimeOfDay(Number(status.wallMicros - status.lateMicros)) });
  });
}

export const liveHealth = new LiveHealth();
