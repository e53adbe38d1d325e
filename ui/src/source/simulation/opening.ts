/**
 * The opening of a lesson: the commands that its script sends, and the frames with which the core answered them during the build. It answers
 * the same commands in the same order, and no others. See docs/decisions/first-load.md.
 */
import { create, equals, fromBinary, toBinary } from "@bufbuild/protobuf";
import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import {
  CommandSchema,
  FrameSchema,
  Pace,
  ReplySchema,
  StepUnit,
  type Command,
  type Frame,
  type Request,
  type Status,
} from "../../pb/sessionpb/v1/session_pb";
import { splitFrame } from "../events/encodedEvents";
import type { CommandInit } from "../source";

/** The id of every recorded command. */
export const recordedId = 1n;
/** The wall time between two frames of playback. It is half of the page's shortest update, so messages move evenly. */
export const sliceMicros = 25_000n;

export interface Exchange {
  /** That of the first exchange is empty, and its frame has the Hello. */
  readonly command: Command;
  /** Encoded. The first is the response, and if the command begins playback, each of the others follows a slice later. */
  readonly frames: readonly Uint8Array[];
}

export function encodeOpening(exchanges: readonly Exchange[]): Uint8Array {
  const writer = new BinaryWriter();
  for (const { command, frames } of exchanges) {
    writer.bytes(toBinary(CommandSchema, command)).uint32(frames.length);
    for (const frame of frames) writer.bytes(frame);
  }
  return writer.finish();
}

/** Throws if the file is damaged. */
export function decodeOpening(bytes: Uint8Array): Exchange[] {
  const reader = new BinaryReader(bytes);
  const exchanges: Exchange[] = [];
  while (reader.pos < bytes.length) {
    const command = fromBinary(CommandSchema, reader.bytes());
    exchanges.push({ command, frames: Array.from({ length: reader.uint32() }, () => reader.bytes()) });
  }
  if (!splitFrame(exchanges[0].frames[0]).frame.hello) throw new Error("the file is no opening");
  return exchanges;
}

interface Position {
  /** The last exchange that has begun, and how many of its frames have been sent. */
  exchange: number;
  frames: number;
  /** The wall time that has passed since the last of them. */
  micros: bigint;
  /** The user has paused in the middle of the exchange. */
  paused: boolean;
}

const playInstantly: CommandInit = { case: "play", value: { pace: Pace.INSTANT } };

export class Opening {
  /** As in the last response; undefined before the first. */
  status: Status | undefined;
  readonly #exchanges: readonly Exchange[];
  #at: Position = { exchange: 0, frames: 0, micros: 0n, paused: false };
  /** The next exchange that the core has to repeat. */
  #repeated = 0;

  constructor(exchanges: readonly Exchange[]) {
    this.#exchanges = exchanges;
  }

  /** Playback has begun and not reached its end. */
  get isInPlayback(): boolean {
    return this.#at.exchange > 0 && this.#remaining(this.#at) > 0;
  }

  /** Returns the encoded frame. Returns null, and changes nothing, if one of the commands needs the core. */
  answer({ commands, elapsedMicros }: Request): Uint8Array | null {
    const at = { ...this.#at };
    const frame = create(FrameSchema, { status: this.status });
    const events: Uint8Array[] = [];
    const send = (count: number): void => {
      for (const bytes of this.#exchanges[at.exchange].frames.slice(at.frames, at.frames + count)) {
        const part = splitFrame(bytes);
        addFrame(frame, part.frame);
        events.push(part.events.bytes);
        at.frames++;
      }
    };
    if (at.frames === 0) send(1);
    for (const command of commands) {
      const { case: kind, value } = command.command;
      const isInstant = kind === "play" && value.pace === Pace.INSTANT;
      const isAtEnd = this.#remaining(at) === 0;
      // The page may not have shown the last frame yet.
      if (isAtEnd && kind === "pause") {
        frame.replies.push(create(ReplySchema, { commandId: command.id }));
        continue;
      }
      const expected = this.#exchanges[at.exchange + (isAtEnd ? 1 : 0)]?.command;
      // Where playback ends does not depend on its pace.
      const isExpected = isInstant ? expected?.command.case === "play" : expected && isSame(command, expected);
      if (!isExpected && kind !== "pause") return null;
      at.paused = kind === "pause";
      if (isAtEnd) {
        Object.assign(at, { exchange: at.exchange + 1, frames: 0, micros: 0n });
        send(1);
      }
      if (isInstant) send(Infinity);
      const recorded = isAtEnd ? splitFrame(this.#exchanges[at.exchange].frames[0]).frame.replies[0] : undefined;
      frame.replies.push(create(ReplySchema, { commandId: command.id, result: recorded?.result }));
    }
    if (!at.paused) {
      at.micros += elapsedMicros;
      send(Number(at.micros / sliceMicros));
      at.micros %= sliceMicros;
    }
    this.#at = at;
    this.status = frame.status;
    if (at.paused) frame.status = { ...frame.status!, playing: false, fastForward: false, speedPpm: 0n };
    // The events follow everything else, as in the core's frames.
    return events.reduce((writer, bytes) => writer.raw(bytes), new BinaryWriter().raw(toBinary(FrameSchema, frame))).finish();
  }

  /** The commands of the next request with which the core repeats an exchange that has ended; null if it has repeated them all. */
  nextToRepeat(): CommandInit[] | null {
    const ended = this.#at.exchange + (this.#remaining(this.#at) === 0 ? 1 : 0);
    if (this.#repeated === ended) return null;
    const { command } = this.#exchanges[this.#repeated++].command;
    return command.case ? [command.case === "play" ? playInstantly : command] : [];
  }

  /** After those, the commands that take the core to the middle of playback. */
  wayIntoPlayback(): CommandInit[] {
    const step: CommandInit = { case: "step", value: { unit: StepUnit.TIME, nowMicros: this.status!.nowMicros } };
    return this.#at.paused ? [step] : [step, this.#exchanges[this.#at.exchange].command.command as CommandInit];
  }

  #remaining({ exchange, frames }: Position): number {
    return this.#exchanges[exchange].frames.length - frames;
  }
}

function isSame(command: Command, recorded: Command): boolean {
  return equals(CommandSchema, { ...command, id: recordedId }, recorded);
}

/** Adds all but the events and replies of the frame that follows. */
function addFrame(frame: Frame, next: Frame): void {
  frame.hello ??= next.hello;
  frame.status = next.status;
  frame.branchList = next.branchList ?? frame.branchList;
  frame.watchesMet.push(...next.watchesMet);
  frame.actionSeqs.push(...next.actionSeqs);
}
