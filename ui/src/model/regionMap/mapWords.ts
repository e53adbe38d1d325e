/** What the map says in words. */
import { t, tc, tn } from "../../i18n";
import { describeRegion, storeName } from "../words/describe";
import { describeKeyRange } from "../words/describe/names";
import { formatCount, formatSize, joinFacts, joinSentences, toSentence, withDetail, withFullStop, withRemark } from "../words/format";
import type { MapCell, MapColumn, MapRow, RegionMap } from "./regionMap";
import { healths, type Health, type ReplicaState } from "../state/state";

export const stateNames: Readonly<Record<ReplicaState, () => string>> = {
  leader: () => tc("glossary", "leader"),
  follower: () => tc("glossary", "follower"),
  learner: () => tc("glossary", "learner"),
  lagging: () => tc("replica", "lags"),
  snapshot: () => tc("replica", "receives a snapshot"),
  cutOff: () => tc("replica", "cut off"),
  paused: () => tc("glossary", "paused"),
  down: () => tc("glossary", "down"),
  unknown: () => tc("on the map", "unknown"),
  none: () => t("no replica"),
};

const troubles: Readonly<Record<Health, (count: number) => string>> = {
  noLeader: (count) => tn(count, "{count} region has no leader", "{count} regions have no leader"),
  noQuorum: (count) => tn(count, "{count} region has a leader without a quorum", "{count} regions have a leader without a quorum"),
  fragile: (count) => tn(count, "{count} region would not survive the next crash", "{count} regions would not survive the next crash"),
  unknown: () => t("the state of some regions is unknown"),
  healthy: () => "",
};

/** The worst first. */
export function describeTroubles({ counts }: RegionMap): { health: Health; text: string }[] {
  return healths
    .filter((health) => health !== "healthy" && counts[health] > 0)
    .map((health) => ({ health, text: troubles[health](counts[health]) }));
}

export function describeColumn(column: MapColumn): string {
  const { regions, health } = column;
  if (regions.length === 1 && health !== "unknown") {
    const [{ region, leader }] = regions;
    const trouble = health === "fragile" ? t("would not survive the next crash") : health === "noQuorum" && t("its leader has no quorum");
    return joinFacts([describeRegion(region, leader), trouble]);
  }
  const counted = healths.map((of) => {
    const count = regions.filter((region) => region.health === of).length;
    return (count > 0 || of === health) && troubles[of](count);
  });
  return joinFacts([regions.length > 0 && tn(regions.length, "{count} region", "{count} regions"), describeKeyRange(column), ...counted]);
}

export const describeCommands = ({ commands }: MapColumn): string =>
  t("{percent} % of recent commands", { percent: Math.round(commands * 100) });

export function describeCell({ state, inState, leaders, replicas, percent }: MapCell, isShared: boolean): string {
  const name = stateNames[state]();
  if (!isShared || replicas === 0) return withRemark(name, percent === null ? "" : `${percent} %`);
  return joinFacts([
    tn(replicas, "{count} replica", "{count} replicas"),
    tn(leaders, "{count} leader", "{count} leaders"),
    state !== "leader" && state !== "follower" && withDetail(name, formatCount(inState)),
  ]);
}

export const totalNames = (): string[] => [tc("on the map", "leads"), tc("on the map", "replicas"), tc("on the map", "size")];

/** In the order of totalNames; null where it is unknown. */
export function formatTotals({ leaders, replicas, sizeBytes }: MapRow): (string | null)[] {
  return [
    ...[leaders, replicas].map((count) => (count === null ? null : formatCount(count))),
    sizeBytes === null ? null : formatSize(sizeBytes),
  ];
}

/** For people who cannot see a picture of it. */
export function describeMap(map: RegionMap): string {
  const rows = map.rows.map((row) => {
    const totals = formatTotals(row).map((total, i) => `${totalNames()[i]} ${total ?? stateNames.unknown()}`);
    return withFullStop(withDetail(storeName(row.storeId), joinFacts([!row.up && stateNames.down(), ...totals])));
  });
  return joinSentences([
    t("A map shows which stores have which regions."),
    ...rows,
    ...describeTroubles(map).map(({ text }) => toSentence(text)),
  ]);
}
