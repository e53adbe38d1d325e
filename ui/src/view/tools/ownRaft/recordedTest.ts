/** A test of somebody's own Raft: its report, and the events that this refers to. */
import type { Finding, Report } from "../../../pb/ownraftpb/v1/ownraftpb_pb";
import type { Event } from "../../../pb/sessionpb/v1/event_pb";
import type { KnownEvents } from "../../../source/source";

export interface Evidence {
  /** From 1. */
  readonly number: number;
  readonly seq: number;
  readonly note: string;
  readonly event: Event;
  /** The event that has the text: for the arrival of a message or a timeout, that of the sending. */
  readonly origin: Event;
}

/** The names of the findings that are about the test rather than the cluster, as in internal/ownraft/recording. */
const endedEarly = "ended-early";
const incomplete = "incomplete";

export class RecordedTest {
  /** That of the first finding, or else of the violation. Only a lack of progress has both. */
  readonly evidence: readonly Evidence[];
  readonly findings: readonly (Omit<Finding, "evidence"> & { readonly evidence: readonly Evidence[] })[];
  /** Why the test could not go on, or "". */
  readonly earlyEnd: string;
  /** Why it means little that nothing was found. */
  readonly gaps: readonly string[];
  /** The violation, or else the end. */
  readonly resultSeq: number;
  /** The store that the violation or the first finding names, or 0. */
  readonly storeId: number;
  readonly report: Report;
  readonly #events: KnownEvents;
  /** By the id of the message or operation, which is the number of the event that begins it. */
  readonly #ends = new Map<bigint, Event>();

  constructor(report: Report, events: KnownEvents) {
    this.report = report;
    this.#events = events;
    for (const event of events.eventsBetween(events.startSeq, events.lastSeq)) this.#ends.set(endedBy(event), event);
    let count = 0;
    const numbered = ({ evidence }: Pick<Finding, "evidence">): Evidence[] =>
      evidence.flatMap(({ seq, note }) => {
        const event = this.eventAt(Number(seq));
        return event ? { number: ++count, seq: Number(seq), note, event, origin: event.text ? event : this.startOf(event) } : [];
      });
    const { violation, lab, diagnosis } = report;
    const findings = (lab ?? diagnosis)?.findings ?? [];
    this.earlyEnd = findings.find(({ name }) => name === endedEarly)?.what ?? "";
    this.gaps = findings.filter(({ name }) => name === incomplete).map(({ what }) => what);
    this.findings = findings
      .filter(({ name }) => name !== endedEarly && name !== incomplete)
      .map((finding) => ({ ...finding, evidence: numbered(finding) }));
    this.evidence = this.findings.at(0)?.evidence ?? (violation ? numbered(violation) : []);
    this.resultSeq = Number(violation?.seq ?? events.lastSeq);
    this.storeId = Number((violation ?? this.findings.at(0))?.storeId ?? 0);
  }

  eventAt(seq: number): Event | undefined {
    return this.#events.eventsBetween(seq - 1, seq)[0];
  }

  /** The sending of an event's message or request, or else the event itself. */
  startOf(event: Event): Event {
    return this.eventAt(Number(endedBy(event))) ?? event;
  }

  endOf(start: Event): Event | undefined {
    return this.#ends.get(start.seq);
  }
}

function endedBy({ body }: Event): bigint {
  return body.case === "messageDelivered" || body.case === "messageLost" || body.case === "operationEnded" ? body.value.id : 0n;
}
