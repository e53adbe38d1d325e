import { create, toBinary } from "@bufbuild/protobuf";
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { AnswerSchema } from "../../pb/etcdpb/v1/etcdpb_pb";
import { HelloSchema, RecordingSchema } from "../../pb/sessionpb/v1/session_pb";
import { EventBuffer } from "../events/eventBuffer";
import { LiveScript } from "../../../tools/testing/liveScript";
import { StateViewer } from "../stateViewer";
import { answerOf, encodeRecording, RecordingError, RecordingSource, decodeRecording } from "./recording";

const hello = create(HelloSchema, { protocolVersion: 1 });

async function gzip(bytes: Uint8Array): Promise<Blob> {
  const stream = new Blob([bytes as BlobPart]).stream().pipeThrough(new CompressionStream("gzip"));
  return new Blob([await new Response(stream).arrayBuffer()]);
}

describe("a recording", () => {
  it("contains the buffered keyframes, events and gaps", async () => {
    const story = new LiveScript();
    const held = new EventBuffer();
    held.addKeyframe(story.keyframe(), null);
    held.addEvents([story.sent(1n, 1, 2, 1000), story.delivered(1n, 2, 1400), story.sent(2n, 1, 3, 1500)]);
    held.addKeyframe(story.keyframe(9000, { applied: 5n }), { $typeName: "sessionpb.v1.Gap", events: 40n, reason: "too much" });
    held.addEvents([story.elected(1, 9500)]);

    const file = await encodeRecording({ version: "0.1.0", hello, wallMicros: 5n, segments: held.segmentsFrom() });
    const recording = await decodeRecording(file);
    expect(recording.segments.map((s) => [s.events.length, s.gap?.events])).toEqual([
      [3, undefined],
      [1, 40n],
    ]);

    const again = new EventBuffer();
    again.addSegments(recording.segments);
    expect(again.lastSeq).toBe(held.lastSeq);
    expect(again.eventsBetween(0, again.lastSeq).map((e) => e.body.case)).toEqual(held.eventsBetween(0, held.lastSeq).map((e) => e.body.case));
    expect(again.clusterAt(again.lastSeq).stores).toEqual(held.clusterAt(held.lastSeq).stores);
    expect(again.clusterAt(1).messages[0].dueMicros).toBe(1400);
  });

  it("has an answer that points at the same events after a gap, also when it is saved again", () => {
    const events = (...seqs: bigint[]) => seqs.map((seq) => ({ seq, body: { case: "foundInLog" as const, value: { text: `event ${seq}` } } }));
    const findings = [{ recording: 1, seq: 52n, evidence: [{ seq: 2n }, { seq: 20n }, {}] }, { recording: 0, seq: 52n }];
    const answer = toBinary(AnswerSchema, create(AnswerSchema, { recording: 1, findings }));
    const segments = [{ keyframe: { seq: 1n }, events: events(2n, 3n) }, { keyframe: { seq: 50n }, gap: { events: 47n }, events: events(51n, 52n) }];
    let recording = create(RecordingSchema, { hello, answer, segments });
    for (let saved = 0; saved < 2; saved++) {
      const source = new RecordingSource(recording, new StateViewer(), { positionChanged: () => {} });
      recording = source.saved;
      const [here, elsewhere] = answerOf(recording)!.findings;
      expect(source.playback.buffer.eventAt(Number(here.seq))?.body.value).toMatchObject({ text: "event 52" });
      expect([...here.evidence.map(({ seq }) => seq), elsewhere.seq]).toEqual([2n, 0n, 0n, 52n]);
    }
  });

  it("is rejected with one sentence when the file is not a recording", async () => {
    const cases: [Blob, RegExp][] = [
      [new Blob(["garbage"]), /not a recording, or it is damaged/],
      [new Blob([]), /is empty/],
      [await encodeRecording({ hello, segments: [{ keyframe: {} }], answer: Uint8Array.of(10, 99) }), /or it is damaged/],
      [await gzip(new TextEncoder().encode("{}garbage")), /not a recording, or it is damaged/],
      [await gzip(toBinary(RecordingSchema, create(RecordingSchema, {}))), /empty/],
      [await encodeRecording({ hello: { protocolVersion: 99 }, version: "9.0", segments: [{ keyframe: {} }] }), /newer version of raftplay \(9.0\)/],
      [await encodeRecording({ hello, segments: [{ events: [{ seq: 1n }] }] }), /part 1 is incomplete/],
      [await encodeRecording({ hello, segments: [{ keyframe: { seq: 4n }, events: [{ seq: 6n }] }] }), /part 1 is incomplete/],
    ];
    for (const [file, words] of cases) {
      const error = await decodeRecording(file).catch((e: unknown) => e);
      expect(error).toBeInstanceOf(RecordingError);
      expect((error as Error).message).toMatch(words);
    }
  });

  it.each([
    ["stores", "64 stores"],
    ["stores-in-events", "64 stores"],
    ["messages", "20000 messages in flight"],
    ["operations", "10100 operations"],
    ["replicas", "100000 replicas"],
    ["segments", "250000 events"],
    ["events", "2000000 values"],
    ["written-ids", "2000000 values"],
  ])("is rejected when it has too many %s", async (name, most) => {
    const file = new Blob([readFileSync(`../internal/files/recordingfile/testdata/oversized/${name}.raftplay`)]);
    await expect(decodeRecording(file)).rejects.toThrow(`The recording is too large: it has more than ${most}.`);
  });

  it("is rejected when it unpacks to gigabytes", async () => {
    const zeros = new Uint8Array(1 << 20);
    let pulled = 0;
    const endless = new ReadableStream<Uint8Array>({
      pull(controller) {
        if (++pulled > 160) controller.close();
        else controller.enqueue(zeros);
      },
    });
    const file = await new Response(endless.pipeThrough(new CompressionStream("gzip") as ReadableWritablePair<Uint8Array, Uint8Array>)).blob();
    expect(file.size).toBeLessThan(1 << 20);
    await expect(decodeRecording(file)).rejects.toThrow("it has more than 128 MiB");
  });

  it("is rejected when its end is missing", async () => {
    const story = new LiveScript();
    const file = await encodeRecording({ hello, segments: [{ keyframe: story.keyframe(), events: [story.ticked(1, 1000)] }] });
    await expect(decodeRecording(file.slice(0, file.size - 12))).rejects.toBeInstanceOf(RecordingError);
  });
});
