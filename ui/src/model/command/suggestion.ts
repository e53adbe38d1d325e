/** What the user could try next while nothing is happening. */
import { t } from "../../i18n";
import { storeName } from "../words/describe/names";
import { formatRequest } from "../state/requests";
import type { EventLog } from "../eventLog/eventLog";
import { changedLinks } from "../state/linkState";
import { findLeader } from "../state/regions";
import type { Cluster } from "../state/state";

export interface Suggestion {
  readonly sentence: string;
  /** As the user would type it. */
  readonly command: string;
}

/** Nothing has happened for this long. */
export const quietMicrosMin = 1_500_000;

/** When the latest command, fault or election was; Infinity while a client is at work. */
export function busyUntilMicros({ config }: Cluster, { operations, marks, elections }: EventLog): number {
  if (operations.some((o) => o.endedSeq === 0) || config?.workloads.length) return Infinity;
  return Math.max(operations.at(-1)?.operation.endedMicros ?? 0, marks.at(-1)?.timeMicros ?? 0, elections.at(-1)?.timeMicros ?? 0);
}

/** null while something is happening, and after everything has been tried. */
export function suggestCommand(cluster: Cluster, eventLog: EventLog, regionId: number, nowMicros: number): Suggestion | null {
  if (nowMicros < busyUntilMicros(cluster, eventLog) + quietMicrosMin) return null;

  const { operations, marks } = eventLog;
  const leader = findLeader(cluster, regionId);
  if (!leader) return null;

  const name = storeName(leader.storeId);
  const sent = new Set(operations.map((o) => formatRequest(o.operation.request).split(" ")[0]));
  const key = leader.keys.find((k) => /^\w+$/.test(k.key))?.key;
  if (!sent.has("put")) return { sentence: t("Write something: put city Kyoto"), command: "put city Kyoto" };
  if (!marks.some((m) => m.kind === "storeCrashed")) return { sentence: t("Crash the leader"), command: `crash ${name}` };
  if (!sent.has("get") && key) return { sentence: t("See whether {key} is still there", { key }), command: `get ${key}` };
  // A fault shows its own remedy.
  if (cluster.stores.some((s) => !s.up) || changedLinks(cluster.config?.links ?? []).length > 0) return null;
  if (!marks.some((m) => m.kind === "settingsChanged")) return { sentence: t("Cut {store} off from the others", { store: name }), command: `partition ${name}` };
  return null;
}
