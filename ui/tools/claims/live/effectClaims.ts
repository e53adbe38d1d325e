/** What a live cluster's history says that an incident has cost, compared with the commits of the run. */
import { wrong, type Form } from "../forms";
import { spanOf, type HistoryContext } from "./historyClaims";
import type { Outage } from "./runTruth";

/** A downtime may begin this long before its entry: a silence begins with the last message. */
const leadMicros = 1_000_000;
/** No shorter downtime is told. */
const downtimeMicrosMin = 100_000;
/** Lengths are rounded, and entries that were on their way are still committed. */
const slackMicros = 500_000;

/** The least time that words such as "about 2.0 s" or "between 1.0 s and 9.0 s" claim. */
function leastOf(words: string): number {
  if (words.startsWith("at most")) return 0;
  const first = spanOf(words.split(" and ")[0]);
  return words.startsWith("about") ? Math.max(first - 1_000_000, (first * 2) / 3) : first;
}

/** Reports whether some regions have all committed nothing for so long during an entry. */
function stoodStill(regionIds: readonly number[], words: string, c: HistoryContext): boolean {
  if (c.errorMicros === Infinity) return true;
  const [from, to] = [c.from - leadMicros, c.isOngoing ? Infinity : c.to];
  const commits = regionIds.flatMap((id) => c.truth.commits.get(id) ?? []).filter((at) => at > from && at < to);
  const times = [from, ...commits.sort((a, b) => a - b), to];
  const pauses = times.slice(1).map((at, i) => at - times[i]);
  const sum = pauses.filter((pause) => pause >= downtimeMicrosMin).reduce((all, pause) => all + pause, 0);
  return (words.endsWith("in total") ? sum : Math.max(...pauses)) + slackMicros >= leastOf(words);
}

const regionsOf = (c: HistoryContext): number[] => [...new Set(c.truth.roles.map(({ regionId }) => regionId))];

const checkCluster = ([words]: readonly string[], c: HistoryContext): string | null =>
  wrong(stoodStill(regionsOf(c), words, c), "entries were committed");

/** regions is "Region 7", "3 regions" or "3 of 60 regions". */
function checkRegions([regions, words]: readonly string[], c: HistoryContext): string | null {
  const number = Number(/\d+/.exec(regions)![0]);
  const still = regionsOf(c).filter((id) => stoodStill([id], words, c));
  return wrong(regions.startsWith("Region") ? still.includes(number) : still.length >= number, "entries were committed");
}

/** Only a journal that lacks some time leaves a doubt. */
function checkDoubt(_: readonly string[], c: HistoryContext): string | null {
  const hadOutage = c.truth.outages.some((o) => o.to >= c.from - c.errorMicros);
  return wrong(hadOutage, "all stores have run ever since");
}

/** A leader that crashes always leaves its region without one for an election timeout. */
function checkHarmless(_: readonly string[], c: HistoryContext): string | null {
  if (c.errorMicros === Infinity) return null;
  const own = c.storeIds.flatMap((id) => c.truth.outagesIn(id, [c.from, c.from + leadMicros]).slice(0, 1));
  const isMeanwhile = ({ from }: Outage): boolean => own.some((o) => o.from <= from && from + slackMicros < o.to);
  const crashes = c.truth.outages.filter((o) => o.kind !== "paused" && isMeanwhile(o));
  const hasCost = crashes.some(({ storeId, from }) =>
    regionsOf(c).some((id) => c.truth.ledThroughout(storeId, id, [from, from + slackMicros])),
  );
  return wrong(!hasCost, "a leader has crashed");
}

export const effectForms: readonly Form<HistoryContext>[] = [
  { form: "No key was served for {…}.", check: checkCluster },
  { form: "No key has been served for {…}.", check: checkCluster },
  { form: "{regions} had no leader for {…}.", check: checkRegions },
  { form: "{regions} has had no leader for {…}.", check: checkRegions },
  { form: "{regions} have had no leader for {…}.", check: checkRegions },
  { form: "Perhaps no key has been served for {span}: too few stores answer to be sure.", check: checkDoubt },
  { form: "Perhaps no key was served for up to {span}: the journals do not prove it.", check: checkDoubt },
  { form: "{regions} may have had no leader for {span}: too few stores answer to be sure.", check: checkDoubt },
  { form: "{regions} may have had no leader for up to {span}: the journals do not prove it.", check: checkDoubt },
  { form: "No region was left without a leader.", check: checkHarmless },
];
