/** The data and the text description of the charts of a live cluster's metrics. */
import { t, tc, tn } from "../../../i18n";
import { formatAge, formatCount, formatDuration, joinClauses, withDetail, withFullStop } from "../../../model/words/format";
import type { MetricsPoint } from "../../../pb/sessionpb/v1/session_pb";

/** If a point begins this long after the one before, the lines are broken between them. */
const gapMicrosMin = 1_500_000;

interface Series {
  readonly name: string;
  /** A colour of the theme. */
  readonly tint: string;
  readonly dashed: boolean;
  readonly bars: boolean;
  /** There is not a value for every point, so the line connects those that there are. */
  readonly sparse: boolean;
  /** null: no value, for example no latency without commands. */
  readonly values: readonly (number | null)[];
}

export interface Chart {
  readonly title: string;
  readonly unit: string;
  /** The values are whole numbers. */
  readonly whole: boolean;
  /** A description of the newest values. */
  readonly now: string;
  /** In seconds of the page's time. */
  readonly seconds: readonly number[];
  readonly series: readonly Series[];
}

/** The indexes of values without neighbours, which no line connects. */
export function isolatedPoints(values: readonly (number | null | undefined)[]): number[] {
  const is = (at: number) => values[at] !== null && values[at] !== undefined;
  return [...values.keys()].filter((at) => is(at) && !is(at - 1) && !is(at + 1));
}

function perSecond(count: bigint, point: MetricsPoint): number {
  const span = Number(point.spanMicros) || 1e6;
  return Math.round((Number(count) * 1e7) / span) / 10;
}

function millis(micros: bigint): number | null {
  return micros > 0n ? Number(micros) / 1000 : null;
}

/** Adds an instant without a point wherever nothing was counted. */
function withGaps(points: readonly MetricsPoint[]): readonly { readonly micros: number; readonly point: MetricsPoint | null }[] {
  return points.flatMap((point, at) => {
    const micros = Number(point.timeMicros);
    const begin = micros - Number(point.spanMicros);
    const hasGap = at > 0 && begin - Number(points[at - 1].timeMicros) > gapMicrosMin;
    return hasGap ? [{ micros: begin, point: null }, { micros, point }] : [{ micros, point }];
  });
}

export function buildCharts(points: readonly MetricsPoint[]): Chart[] {
  const drawn = withGaps(points);
  const seconds = drawn.map(({ micros }) => micros / 1e6);
  const last = points[points.length - 1];
  if (!last) return [];
  const series = (name: string, tint: string, of: (p: MetricsPoint) => number | null, more: Partial<Series> = {}): Series => ({
    name,
    tint,
    dashed: false,
    bars: false,
    sparse: false,
    values: drawn.map(({ point }) => point && of(point)),
    ...more,
  });
  const leaders = points.reduce((sum, p) => sum + Number(p.leaderChanges), 0);
  const leaderChanges: Chart = {
    title: t("Leader changes"),
    unit: t("per second"),
    whole: true,
    now: t("{count} in {duration}", { count: formatCount(leaders), duration: formatSpan(points) }),
    seconds,
    series: [series(tc("curve", "changes"), "--vote", (p) => Number(p.leaderChanges) || null, { bars: true })],
  };
  // etcd does not say how long commands take, but how long its disks do.
  if (last.members.length > 0) {
    const disk = points.findLast((p) => p.syncP99Micros > 0n);
    return [
      {
        title: t("Log entries"),
        unit: t("per second"),
        whole: true,
        now: t("{count} applied", { count: formatCount(Math.round(perSecond(last.applied, last))) }),
        seconds,
        series: [series(tc("curve", "applied"), "--good", (p) => perSecond(p.applied, p))],
      },
      {
        title: t("Log syncs"),
        unit: "ms",
        whole: false,
        now: disk ? t("99% within {duration}", { duration: formatDuration(Number(disk.syncP99Micros)) }) : t("none seen"),
        seconds,
        series: [series(tc("curve", "median"), "--follower", (p) => millis(p.syncP50Micros), { sparse: true }), series("99%", "--leader", (p) => millis(p.syncP99Micros), { dashed: true, sparse: true })],
      },
      leaderChanges,
    ];
  }
  return [
    {
      title: t("Commands"),
      unit: t("per second"),
      whole: true,
      now: tn(Math.round(perSecond(last.answered, last)), "{count} completed", "{count} completed"),
      seconds,
      series: [
        series(tc("curve", "completed"), "--follower", (p) => perSecond(p.answered, p)),
        series(tc("curve", "applied"), "--good", (p) => perSecond(p.applied, p), { dashed: true }),
      ],
    },
    {
      title: t("Latency"),
      unit: "ms",
      whole: false,
      now: formatLatency(last),
      seconds,
      series: [
        series(tc("curve", "median"), "--follower", (p) => millis(p.latencyP50Micros)),
        series("99%", "--leader", (p) => millis(p.latencyP99Micros), { dashed: true }),
      ],
    },
    leaderChanges,
  ];
}

function formatLatency(p: MetricsPoint): string {
  if (p.latencyP50Micros === 0n) return t("no commands");
  return formatDuration(Number(p.latencyP50Micros));
}

function formatSpan(points: readonly MetricsPoint[]): string {
  const micros = points.reduce((sum, p) => sum + Number(p.spanMicros), 0);
  return micros < 10e6 ? formatDuration(micros) : formatAge(micros);
}

/** A description for screen readers. */
export function describeMetrics(points: readonly MetricsPoint[]): string {
  const last = points[points.length - 1];
  if (!last) return "";
  if (last.members.length > 0) return withFullStop(joinClauses(buildCharts(points).map(({ title, now }) => withDetail(title, now))));
  const most = Math.max(...points.map((p) => perSecond(p.answered, p)));
  const leaders = points.reduce((sum, p) => sum + Number(p.leaderChanges), 0);
  const values = {
    duration: formatSpan(points),
    rate: formatCount(Math.round(perSecond(last.answered, last))),
    median: formatDuration(Number(last.latencyP50Micros)),
    slow: formatDuration(Number(last.latencyP99Micros)),
    highestRate: formatCount(Math.round(most)),
    changes: tn(leaders, "{count} leader change", "{count} leader changes"),
  };
  return last.latencyP50Micros > 0n
    ? t("In the last {duration}: {rate} commands per second now; half of them within {median}, 99% within {slow}, {highestRate} per second at most, and {changes}.", values)
    : t("In the last {duration}: {rate} commands per second now, {highestRate} per second at most, and {changes}.", values);
}
