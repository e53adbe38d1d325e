/** Reads and writes recordings of live clusters, and plays one as a source without a server. */
import { create, fromBinary, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { msg, say, t, WordedError } from "../../i18n";
import { AnswerSchema, LogTimes, type Answer } from "../../pb/etcdpb/v1/etcdpb_pb";
import { PastSchema, type Past } from "../../pb/journalpb/v1/past_pb";
import { ReportSchema, type Report } from "../../pb/ownraftpb/v1/ownraftpb_pb";
import { HelloSchema, RecordingSchema, ReplySchema, SourceKind, type Recording, type Reply } from "../../pb/sessionpb/v1/session_pb";
import { countValues } from "../runs/countValues";
import { EventBuffer } from "../events/eventBuffer";
import { Playback, playbackCapabilities, type PlaybackListener } from "../playback/playback";
import { readSavedFile, recordingLargeTimes, type SavedFile } from "../files/savedFile";
import { protocolVersion, type CommandInit, type KnownEvents, type Source, type Viewer } from "../source";
import { describeProblem } from "../files/fileProblem";

/** Messages and repeated values. This limit and the following ones are those of the server (server/internal/view/gateway). */
const valuesMax = 2_000_000;
/** A large recording may have more values, if it has this many bytes for each. */
const valueBytesMin = 16;
/** The state of a store at the beginning of a part counts as one, because the page makes an event of it. */
const eventsMax = 250_000;
const storesMax = 64;
const replicasMax = 100_000;
const messagesMax = 20_000;
const operationsMax = 10_100;
/** The page shows all findings of an answer at once. */
const answerValuesMax = 100_000;
const reportValuesMax = 200_000;
const historyValuesMax = 2_000_000;

export class RecordingError extends WordedError {}

/** Returns a gzipped recording. */
export async function encodeRecording(recording: MessageInitShape<typeof RecordingSchema>): Promise<Blob> {
  const bytes = toBinary(RecordingSchema, create(RecordingSchema, recording));
  const stream = new Blob([bytes as BlobPart]).stream().pipeThrough(new CompressionStream("gzip"));
  return new Blob([await new Response(stream).arrayBuffer()], { type: "application/gzip" });
}

/** Throws a RecordingError with a sentence if the file is not a recording. */
export async function decodeRecording(file: Blob): Promise<Recording> {
  return parseRecording(t("This file"), await readSavedFile(file, ["recording", "unknown"]));
}

/** decodeRecording for a file that has been read. */
export function parseRecording(name: string, { kind, problem, content }: SavedFile): Recording {
  const damaged = new RecordingError(() => t("{file} is not a recording, or it is damaged. Choose a file that was saved with “Save recording”.", { file: name }));
  if (problem) throw new RecordingError(() => describeProblem(name, problem));
  if (kind !== "recording") throw damaged;
  let recording: Recording;
  try {
    const most = Math.min(Math.max(Math.floor(content.length / valueBytesMin), valuesMax), recordingLargeTimes * valuesMax);
    if (countValues(content, RecordingSchema, most) > most) throw new RecordingError(() => tooLarge(t("{limit} values", { limit: most })));
    recording = fromBinary(RecordingSchema, content, { readUnknownFields: false });
    if (countValues(recording.answer, AnswerSchema, answerValuesMax) > answerValuesMax) {
      throw new RecordingError(() => tooLarge(t("{limit} values in its answer", { limit: answerValuesMax })));
    }
    answerOf(recording);
    if (countValues(recording.report, ReportSchema, reportValuesMax) > reportValuesMax) throw damaged;
    reportOf(recording);
    if (countValues(recording.past, PastSchema, historyValuesMax) > historyValuesMax) throw damaged;
    for (const { segment } of historyOf(recording)?.replays ?? []) validateRecording({ ...recording, segments: segment ? [segment] : [] });
  } catch (error) {
    throw error instanceof RecordingError ? error : damaged;
  }
  validateRecording(recording);
  return recording;
}

const tooLarge = (amount: string): string => t("The recording is too large: it has more than {amount}.", { amount });

function validateRecording(recording: Recording): void {
  const { hello, segments: segments, version } = recording;
  if (!hello || segments.length === 0) throw new RecordingError(() => t("The recording is empty."));
  if (hello.protocolVersion > protocolVersion) {
    throw new RecordingError(() => t("The recording was made with a newer version of raftplay ({version}), which this page cannot read.", { version }));
  }
  let events = 0;
  const stores = new Set<bigint>();
  segments.forEach((segment, at) => {
    for (const { id } of segment.keyframe?.stores ?? []) stores.add(id);
    for (const { storeId } of segment.events) if (storeId !== 0n) stores.add(storeId);
    events += (segment.keyframe?.stores.length ?? 0) + segment.events.length;
    for (const [count, most, what] of [
      [Math.max(stores.size, segment.keyframe?.stores.length ?? 0), storesMax, msg("{limit} stores")],
      [segment.keyframe?.stores.reduce((sum, store) => sum + store.peers.length, 0) ?? 0, replicasMax, msg("{limit} replicas")],
      [events, eventsMax, msg("{limit} events")],
      [segment.keyframe?.messages.length ?? 0, messagesMax, msg("{limit} messages in flight")],
      [segment.keyframe?.operations.length ?? 0, operationsMax, msg("{limit} operations")],
    ] as const) {
      if (count > most) throw new RecordingError(() => tooLarge(say({ ...what, values: { limit: most } })));
    }
    let seq = segment.keyframe?.seq;
    const complete = seq !== undefined && segment.events.every((event) => event.seq === ++seq!);
    if (!complete) throw new RecordingError(() => t("The recording is damaged: part {part} is incomplete.", { part: at + 1 }));
  });
}

/** What the logs of a recording show; null if it has no answer. */
export function answerOf({ answer }: Recording): Answer | null {
  return answer.length > 0 ? migrated(fromBinary(AnswerSchema, answer)) : null;
}

/** The answers of early 0.2 state their times only in their notes, and their region only in their title. Both are stored in English. */
function migrated(answer: Answer): Answer {
  if (answer.times) return answer;
  const hasNote = (words: string): boolean => answer.notes.some((note) => note.includes(words));
  const times = hasNote("have no times") ? LogTimes.NONE : hasNote("state no year") ? LogTimes.WITHOUT_YEAR : LogTimes.WITH_YEAR;
  return { ...answer, times, region: BigInt(/^region (\d+)$/.exec(answer.title)?.[1] ?? 0) };
}

/** What a test of another program has found; null if the recording is of none. */
export function reportOf({ report }: Recording): Report | null {
  return report.length > 0 ? fromBinary(ReportSchema, report) : null;
}

/** The history of the cluster that was recorded; null if its server has had none. */
export function historyOf({ past }: Recording): Past | null {
  return past.length > 0 ? fromBinary(PastSchema, past) : null;
}

export class RecordingSource implements Source {
  readonly #viewer: Viewer;
  readonly #recording: Recording;
  readonly playback: Playback;
  readonly knownPosition = null;
  /** With the page's numbers for the events of this recording. */
  readonly answer: Answer | null;

  constructor(recording: Recording, viewer: Viewer, listener: PlaybackListener) {
    this.#viewer = viewer;
    this.#recording = recording;
    // Large enough for every event of a recording, including those that are created for gaps.
    const buffer = new EventBuffer(2 * eventsMax, Infinity);
    buffer.addSegments(recording.segments);
    this.playback = new Playback(viewer, listener, false, buffer);
    this.answer = answerOf(recording);
    if (this.answer) this.#renumber(this.answer);
  }

  /** After a gap, the page has its own numbers. An event in a gap gets 0. */
  #renumber(answer: Answer): void {
    const { segments } = this.#recording;
    const own = this.playback.buffer.segmentsFrom();
    const renumbered = (seq: bigint): bigint => {
      const at = segments.findLastIndex(({ keyframe }) => keyframe && keyframe.seq < seq);
      const after = seq - (segments[at]?.keyframe?.seq ?? 0n);
      return at >= 0 && after <= segments[at].events.length ? own[at].keyframe.seq + after : 0n;
    };
    for (const finding of answer.findings.filter(({ recording }) => recording === answer.recording)) {
      for (const place of [finding, ...finding.evidence]) place.seq = renumbered(place.seq);
    }
  }

  start(): void {
    this.playback.hello(
      create(HelloSchema, { ...this.#recording.hello!, sourceKind: SourceKind.RECORDING, capabilities: playbackCapabilities }),
    );
    this.#viewer.condition({ kind: "running" });
    this.playback.begin();
  }

  restart(): void {
    this.start();
  }

  /** The recording as it can be saved again. */
  get saved(): Recording {
    const { version, hello, wallMicros, metrics, notes, report, past } = this.#recording;
    const answer = this.answer ? toBinary(AnswerSchema, this.answer) : undefined;
    return create(RecordingSchema, { version, hello, wallMicros, metrics, notes, report, past, answer, segments: this.playback.buffer.recordFrom() });
  }

  get events(): KnownEvents | null {
    return this.playback.buffer.empty ? null : this.playback.buffer;
  }

  stop(): void {
    this.playback.stop();
  }

  send(command: CommandInit): Promise<Reply | null> {
    const failure = t("A recording can be looked at, and nothing can be done to it.");
    return Promise.resolve(this.playback.handleCommand(command) ?? create(ReplySchema, { failure }));
  }
}
