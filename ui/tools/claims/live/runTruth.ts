/** What has really happened in a simulated cluster that was watched through the gateway. Times are microseconds since 1970. */
import { Role, type Event, type Message, type RoleChanged } from "../../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../src/pb/sessionpb/v1/fault_pb";

export interface Fact {
  readonly micros: number;
  readonly storeId: number;
  readonly event: Event;
}

export interface TrueRole extends Fact {
  readonly regionId: number;
  readonly change: RoleChanged;
  /** What the store was handling: the kind of that event, or the type of the message. */
  readonly trigger: string;
  readonly voters: readonly number[];
}

export interface Outage {
  readonly storeId: number;
  readonly kind: "crashed" | "failed" | "paused";
  readonly from: number;
  to: number;
}

export type Span = readonly [from: number, to: number];

const ballotTypes = [
  MessageType.PRE_VOTE,
  MessageType.PRE_VOTE_RESPONSE,
  MessageType.VOTE,
  MessageType.VOTE_RESPONSE,
  MessageType.TIMEOUT_NOW,
];
const outageKinds: Readonly<Record<string, Outage["kind"] | undefined>> = {
  storeCrashed: "crashed",
  storeStopped: "failed",
  storePaused: "paused",
};

export class RunTruth {
  readonly facts: Fact[] = [];
  readonly roles: TrueRole[] = [];
  readonly ballots: Message[] = [];
  readonly outages: Outage[] = [];
  readonly starts: { readonly storeId: number; readonly micros: number }[] = [];
  /** When entries were committed promptly, by region. */
  readonly commits = new Map<number, number[]>();
  /** When messages have arrived, by sender and receiver. */
  readonly #arrivals = new Map<string, number[]>();
  readonly #peerStores = new Map<bigint, number>();

  constructor(events: readonly Event[], zeroMicros: number) {
    const byId = new Map<bigint, Message>();
    const inputs = new Map<number, { step: bigint; kind: string }>();
    for (const event of events) {
      const fact = { micros: zeroMicros + Number(event.timeMicros), storeId: Number(event.storeId), event };
      const { micros, storeId } = fact;
      const { body, step } = event;
      if (body.case === "messageSent") {
        const message = body.value.message!;
        byId.set(message.id, message);
        if (ballotTypes.includes(message.type)) this.ballots.push(message);
        this.#peerStores.set(message.fromPeer, storeId).set(message.toPeer, Number(message.toStore));
      } else if (body.case === "messageDelivered") {
        const sent = byId.get(body.value.id)!;
        const link = `${sent.fromStore} ${storeId}`;
        if (!this.#arrivals.has(link)) this.#arrivals.set(link, []);
        this.#arrivals.get(link)!.push(micros);
        inputs.set(storeId, { step, kind: MessageType[sent.type] });
      } else if (body.case === "ticked" || body.case === "timedOut") {
        inputs.set(storeId, { step, kind: "timer" });
      } else if (body.case === "committed") {
        const regionId = Number(body.value.regionId);
        if (!this.commits.has(regionId)) this.commits.set(regionId, []);
        this.commits.get(regionId)!.push(micros);
      } else if (body.case === "roleChanged") {
        const input = inputs.get(storeId);
        // A store's own peer is known from its messages, unless it is the only voter.
        const voters = body.value.votes.map((id) => this.#peerStores.get(id) ?? storeId).sort((a, b) => a - b);
        this.roles.push({
          ...fact,
          regionId: Number(body.value.regionId),
          change: body.value,
          trigger: input?.step === step ? input.kind : "",
          voters,
        });
      } else {
        this.facts.push(fact);
        this.#noteOutage(fact);
      }
    }
  }

  #noteOutage({ micros, storeId, event: { body } }: Fact): void {
    const kind = outageKinds[body.case ?? ""];
    const open = this.outages.find((o) => o.storeId === storeId && o.to === Infinity);
    if (open && (kind || body.case === "storeStarted" || body.case === "storeResumed")) open.to = micros;
    if (kind) this.outages.push({ storeId, kind, from: micros, to: Infinity });
    if (body.case === "storeStarted") this.starts.push({ storeId, micros });
    if (body.case === "storeAdded") this.starts.push({ storeId: Number(body.value.store!.id), micros });
    if (body.case === "runStarted") this.starts.push(...body.value.stores.map(({ id }) => ({ storeId: Number(id), micros })));
  }

  /** The times at which a store took a role. Region 0: in any region. Store 0: any store. */
  became(role: Role, storeId: number, regionId: number, [from, to]: Span): readonly TrueRole[] {
    const isIt = (r: TrueRole): boolean => (storeId === 0 || r.storeId === storeId) && (regionId === 0 || r.regionId === regionId);
    return this.roles.filter(
      (r) => isIt(r) && r.change.role === role && r.change.roleBefore !== role && r.micros >= from && r.micros <= to,
    );
  }

  outagesIn(storeId: number, [from, to]: Span): readonly Outage[] {
    return this.outages.filter((o) => o.storeId === storeId && o.from <= to && o.to >= from);
  }

  /** Reports whether a store ran at any moment of a time. */
  ran(storeId: number, [from, to]: Span): boolean {
    return !this.outages.some((o) => o.storeId === storeId && o.from <= from && o.to > to);
  }

  /** Reports whether another store got nothing from a store for a while, from some moment of a time on. Store 0: any other store. */
  wasSilent(storeId: number, otherId: number, [from, to]: Span, forMicros: number): boolean {
    const others = otherId > 0 ? [otherId] : [...new Set(this.starts.map((s) => s.storeId))].filter((id) => id !== storeId);
    return others.some((id) => {
      const heard = this.#arrivals.get(`${storeId} ${id}`) ?? [];
      return [-Infinity, ...heard].some((at, i) => at <= to && (heard.at(i) ?? Infinity) >= Math.max(at, from) + forMicros);
    });
  }

  /** How often a store has asked any one other for its vote, or else for its pre-vote. */
  campaigns(storeId: number, regionId: number): number {
    const counts = new Map<string, number>();
    for (const m of this.ballots) {
      const isRequest = m.type === MessageType.VOTE || m.type === MessageType.PRE_VOTE;
      if (!isRequest || Number(m.fromStore) !== storeId || (regionId > 0 && Number(m.regionId) !== regionId)) continue;
      counts.set(`${m.type} ${m.toStore}`, (counts.get(`${m.type} ${m.toStore}`) ?? 0) + 1);
    }
    return [...counts.values()].reduce((sum, count) => sum + count, 0);
  }

  /** Reports whether a store was the last one elected in a region, during a whole time. */
  ledThroughout(storeId: number, regionId: number, [from, to]: Span): boolean {
    const last = this.became(Role.LEADER, 0, regionId, [-Infinity, to]).at(-1);
    return last?.storeId === storeId && last.micros < from;
  }

  leaderOf(regionId: number, term: number): TrueRole | undefined {
    return this.roles.find(({ regionId: id, change }) => id === regionId && change.role === Role.LEADER && Number(change.term) === term);
  }
}
