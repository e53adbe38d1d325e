/** What the claims of captions are checked against, and the ways to write such a claim. */
import { shorten } from "../../src/model/state/bytes";
import { describeEntry } from "../../src/model/words/describe/entries";
import { eventSentence } from "../../src/model/words/describe/events";
import { withFullStop } from "../../src/model/words/format";
import type { LoggedEvent } from "../../src/model/eventLog/eventLog";
import { momentMicrosMax } from "../../src/model/words/moments/moments";
import { findEntry, findPeerOn, listPeers } from "../../src/model/state/regions";
import type { Cluster, Peer } from "../../src/model/state/state";
import { Bug } from "../../src/pb/sessionpb/v1/fault_pb";
import { parseStores, wrong, type Form } from "./forms";
import type { Truth } from "./situation";
import type { Moment as Logged } from "./whyClaims";

/** An event, and what it has done to its store's peer. */
interface Happening {
  readonly event: LoggedEvent;
  readonly before: Cluster;
  readonly after: Cluster;
  readonly was: Peer | undefined;
  readonly is: Peer | undefined;
}

/** What has really happened by the end of a moment. */
export class CaptionContext {
  readonly regionId: number;
  readonly end: Cluster;
  readonly truth: Truth;
  readonly #log: readonly Logged[];
  /** The first store and the entry that an earlier sentence of the caption has named. */
  named = { storeId: 0, index: 0, term: 0 };

  constructor(log: readonly Logged[], regionId: number, end: Cluster, truth: Truth) {
    this.#log = log.slice(0, end.seq + 1 - log[0].event.seq);
    this.regionId = regionId;
    this.end = end;
    this.truth = truth;
  }

  /** The cluster when the viewer joined. */
  get start(): Cluster {
    return this.#log[0].before;
  }

  /** What had happened by an earlier state. */
  through(end: Cluster): CaptionContext {
    const earlier = new CaptionContext(this.#log, this.regionId, end, this.truth);
    earlier.named = this.named;
    return earlier;
  }

  /** Reports whether something has happened within the moment, or within a longer time. */
  has(test: (happening: Happening) => unknown, micros = momentMicrosMax): boolean {
    for (let at = this.#log.length - 1; at >= 0 && this.end.timeMicros - this.#log[at].event.timeMicros <= micros; at--) {
      const { event, before } = this.#log[at];
      const after = this.#log[at + 1]?.before ?? this.end;
      const [was, is] = [before, after].map((cluster) => this.peer(event.storeId, cluster));
      if ([0, this.regionId].includes(event.regionId) && test({ event, before, after, was, is })) return true;
    }
    return false;
  }

  /** Reports whether a leader has committed the named entry by the end of the moment. */
  isNamedCommitted(): boolean {
    return this.truth.facts.isCommitted(this.regionId, this.named, this.#log.at(-1)!.event.step);
  }

  peer(store: number | string, cluster = this.end): Peer | undefined {
    return findPeerOn(cluster, typeof store === "string" ? id(store) : store, this.regionId);
  }

  /** Reports whether a sentence is that of the list of events, which has claims of its own. */
  isListed(sentence: string): boolean {
    return this.has(({ event }) => withFullStop(shorten(eventSentence(event), 200)) === sentence);
  }

  disks(index: number, term: number | undefined, cluster = this.end): number[] {
    return listPeers(cluster, this.regionId).flatMap((p) =>
      p.syncedIndex >= index && findEntry(p, index)?.term === term ? p.storeId : [],
    );
  }
}

export type Claim = Form<CaptionContext>;
export type Test = (happening: Happening & { was: Peer; is: Peer }, args: readonly string[], context: CaptionContext) => unknown;

export const id = (store: string): number => parseStores(store)[0];
export const count = (word: string): number => "one two three four five six seven eight nine".split(" ").indexOf(word) + 1;

/** "[a|b]" gives a singular and a plural form. */
export function forms(text: string, holds: (args: readonly string[], context: CaptionContext) => unknown): Claim[] {
  const texts = new Set(["$1", "$2"].map((which) => text.replace(/\[([^|]*)\|([^\]]*)\]/g, which)));
  return [...texts].map((form) => ({ form, check: (args, context) => wrong(Boolean(holds(args, context)), "that has not happened") }));
}

/** Each store in the first placeholder has had an event of a kind that passes the test. */
export function each(text: string, kind: LoggedEvent["kind"], test: Test = () => true, micros?: number): Claim[] {
  return forms(text, ([stores, ...args], context) =>
    parseStores(stores).every((store) =>
      context.has((h) => h.event.storeId === store && h.event.kind === kind && test(h as never, args, context), micros),
    ),
  );
}

/** Reports whether a log has the entry that is named as "3" or "3 (Oslo)", and remembers it for the next sentence. */
export function hasNamed(peer: Peer | undefined, name: string, context: CaptionContext): boolean {
  const entry = findEntry(peer, parseInt(name));
  const content = /\((.*?)…?\)$/s.exec(name)?.[1] ?? "";
  if (entry) context.named = { storeId: peer!.storeId, index: entry.index, term: entry.term };
  const put = entry?.puts?.[0];
  return (
    entry !== undefined && [describeEntry(entry), put?.value, put && `${put.key}=${put.value}`].some((text) => text?.startsWith(content))
  );
}

export const needsAll = (c: CaptionContext): boolean => c.truth.follows(Bug.COMMIT_NEEDS_ALL);
