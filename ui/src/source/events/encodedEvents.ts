/** Consecutive events that stay encoded until they are needed: decoded, they take thirty times as much memory. */
import { create, fromBinary } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import { decodeFrame } from "../../pb/sessionpb/v1/decoder_pb";
import { FrameSchema, type Frame } from "../../pb/sessionpb/v1/session_pb";

export class EncodedEvents {
  /** The number of the first event. */
  readonly seq: number;
  /** A Frame's encoding; see offsets. */
  readonly #bytes: Uint8Array;
  /** Where each event's field begins, and where the last one ends. */
  readonly #offsets: Uint32Array;

  constructor(seq: number, bytes: Uint8Array, offsets: Uint32Array) {
    this.seq = seq;
    this.#bytes = bytes;
    this.#offsets = offsets;
  }

  get count(): number {
    return this.#offsets.length - 1;
  }

  get lastSeq(): number {
    return this.seq + this.count - 1;
  }

  /** The encoded events, without those before or after them in the same buffer. */
  get bytes(): Uint8Array {
    return this.#bytes.subarray(this.#offsets[0], this.#offsets[this.count]);
  }

  /** The events after one and up to another. They share the buffer. */
  between(after: number, through: number): EncodedEvents {
    const from = Math.max(0, after + 1 - this.seq);
    const to = Math.max(from, Math.min(this.count, through + 1 - this.seq));
    return new EncodedEvents(this.seq + from, this.#bytes, this.#offsets.subarray(from, to + 1));
  }

  decode(): Event[] {
    return decodeFrame(this.bytes).events;
  }

  /** The same events in a buffer of their own. */
  copy(): EncodedEvents {
    return this.between(0, this.seq - 1).concat(this);
  }

  /** These events and those that follow, in a buffer of their own. */
  concat(next: EncodedEvents): EncodedEvents {
    const [a, b] = [this.bytes, next.bytes];
    const bytes = new Uint8Array(a.length + b.length);
    bytes.set(a);
    bytes.set(b, a.length);
    const offsets = new Uint32Array(this.count + next.count + 1);
    this.#offsets.forEach((offset, i) => (offsets[i] = offset - this.#offsets[0]));
    next.#offsets.forEach((offset, i) => (offsets[this.count + i] = offset - next.#offsets[0] + a.length));
    return new EncodedEvents(this.seq, bytes, offsets);
  }

  /** The last event that both have, if all before it are the same, too; `seq - 1` if they differ from the first one on. */
  lastCommonSeq(other: EncodedEvents): number {
    const [a, b] = [this.between(other.seq - 1, other.lastSeq), other.between(this.seq - 1, this.lastSeq)];
    const [x, y] = [a.bytes, b.bytes];
    const at = x.findIndex((byte, i) => byte !== y[i]);
    return at < 0 ? a.lastSeq : a.seq - 1 + a.#offsets.findLastIndex((offset) => offset - a.#offsets[0] <= at);
  }
}

const eventsField = FrameSchema.field.events.number;

/** Where each event of an encoded frame begins, and the end. The events of the simulation follow everything else; see encode in core/session. */
function findEvents(bytes: Uint8Array): Uint32Array {
  const reader = new BinaryReader(bytes);
  const offsets: number[] = [];
  while (reader.pos < bytes.length) {
    const start = reader.pos;
    const [field, type] = reader.tag();
    if (field === eventsField) offsets.push(start);
    reader.skip(type, field);
  }
  return Uint32Array.of(...offsets, bytes.length);
}

/** Reads what `bytes` has returned. */
export function readEvents(seq: number, bytes: Uint8Array): EncodedEvents {
  return new EncodedEvents(seq, bytes, findEvents(bytes));
}

/** Decodes a frame of the simulation except for its events. */
export function splitFrame(bytes: Uint8Array): { frame: Frame; events: EncodedEvents } {
  const offsets = findEvents(bytes);
  const frame = offsets[0] > 0 ? fromBinary(FrameSchema, bytes.subarray(0, offsets[0])) : create(FrameSchema);
  const lastSeq = Number(frame.status?.seq ?? 0n);
  return { frame, events: new EncodedEvents(lastSeq - offsets.length + 2, bytes, offsets) };
}
