/** The overviews of a live cluster's regions over time. They share the regions that have not changed, and only one is decoded. */
import { create } from "@bufbuild/protobuf";
import { firstIndexWhere } from "../../model/collections/binarySearch";
import { Overview, type EncodedOverview, type ListedRegion } from "../../model/regionMap/overview";
import { compareBytes } from "../../model/state/bytes";
import { regionFromProto } from "../../model/state/regions";
import { RegionOverviewSchema, type RegionOverview } from "../../pb/sessionpb/v1/session_pb";

/** Four numbers, and one for each member. */
const rowBytesMin = 5;

const byKey = ({ region: a }: ListedRegion, { region: b }: ListedRegion): number => compareBytes(a.start, b.start) || a.id - b.id;

export class Overviews {
  #all: (EncodedOverview & { readonly micros: number })[] = [];
  #decoded: Overview | undefined;

  /** One that does not fit those before it counts as none. */
  add({ regions: count, changed, table, selective }: RegionOverview, micros: number): void {
    const last = this.#all.at(-1);
    let regions = changed.length < count && count * rowBytesMin <= table.length ? (last?.regions ?? []) : [];
    if (changed.length > 0) {
      const ids = new Set(changed.map(({ id }) => Number(id)));
      const added = changed.map((received) => ({ received, region: regionFromProto(received) }));
      regions = [...regions.filter(({ region }) => !ids.has(region.id)), ...added].sort(byKey);
    }
    // A copy of the table does not keep its whole frame in memory.
    this.#all.push({
      micros: Math.max(micros, last?.micros ?? 0),
      regions: regions.length === count ? regions : [],
      table: table.slice(),
      selective,
    });
  }

  at(micros: number): Overview | undefined {
    const encoded = this.#all[this.#indexAt(micros)];
    if (encoded !== this.#decoded?.encoded) this.#decoded = encoded?.regions.length ? new Overview(encoded) : undefined;
    return this.#decoded;
  }

  /** Drops those that only earlier times need. */
  startAt(micros: number): void {
    this.#all = this.#all.slice(Math.max(0, this.#indexAt(micros)));
  }

  /** For a recording that begins at a time. */
  encodeFrom(start: number): RegionOverview[] {
    return this.#all.slice(Math.max(0, this.#indexAt(start))).map(({ micros, regions, table, selective }, i, all) => {
      const before = all[i - 1]?.regions;
      const known = before !== regions && new Set(before);
      const changed = known ? regions.filter((region) => !known.has(region)).map(({ received }) => received) : [];
      return create(RegionOverviewSchema, { timeMicros: BigInt(micros), regions: regions.length, changed, table, selective });
    });
  }

  #indexAt(micros: number): number {
    return firstIndexWhere(this.#all, (overview) => overview.micros > micros) - 1;
  }
}
