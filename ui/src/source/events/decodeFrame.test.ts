import { isDeepStrictEqual } from "node:util";
import { fromBinary, ScalarType, type DescField, type DescMessage } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { expect, test } from "vitest";
import { decodeFrame } from "../../pb/sessionpb/v1/decoder_pb";
import { EventSchema } from "../../pb/sessionpb/v1/event_pb";
import { FrameSchema } from "../../pb/sessionpb/v1/session_pb";

let state = 7;
/** The same numbers in each run of the test. */
const below = (n: number): number => (state = (state * 48_271) % 2_147_483_647) % n;

const scalars: Partial<Record<ScalarType, (writer: BinaryWriter) => void>> = {
  [ScalarType.UINT64]: (w) => w.uint64((1n << BigInt(below(65))) - 1n),
  [ScalarType.INT64]: (w) => w.int64((1n << BigInt(below(63))) * (below(2) ? 1n : -1n)),
  [ScalarType.FIXED64]: (w) => w.fixed64(BigInt(below(2_147_483_647)) << 33n),
  [ScalarType.UINT32]: (w) => w.uint32(2 ** below(33) - 1),
  [ScalarType.INT32]: (w) => w.int32(below(6) - 1),
  [ScalarType.BOOL]: (w) => w.bool(below(2) > 0),
  [ScalarType.STRING]: (w) => w.string(["", "S3", "Kyōto", "x".repeat(200)][below(4)]),
  [ScalarType.BYTES]: (w) => w.bytes(Uint8Array.from({ length: below(200) }, () => below(256))),
};

function writeValue(writer: BinaryWriter, field: DescField, depth: number): void {
  if (field.message) writer.bytes(randomMessage(field.message, depth + 1));
  else scalars[field.enum ? ScalarType.INT32 : field.scalar!]!(writer);
}

/** Random values in some fields, and sometimes in one of another version. */
function randomMessage(type: DescMessage, depth = 0): Uint8Array {
  const writer = new BinaryWriter();
  const bodies = type.oneofs.map((oneof) => oneof.fields[below(oneof.fields.length)]);
  for (const field of type.fields) {
    if (field.oneof ? !bodies.includes(field) : below(3) === 0 || (field.message && depth > 5)) continue;
    const { scalar } = field as { scalar?: ScalarType };
    const isLong = field.message || scalar === ScalarType.STRING || scalar === ScalarType.BYTES;
    const wireType = isLong ? WireType.LengthDelimited : scalar === ScalarType.FIXED64 ? WireType.Bit64 : WireType.Varint;
    if (field.fieldKind !== "list") writeValue(writer.tag(field.number, wireType), field, depth);
    else if (isLong) for (let i = below(3); i > 0; i--) writeValue(writer.tag(field.number, wireType), field, depth);
    else {
      writer.tag(field.number, WireType.LengthDelimited).fork();
      for (let i = below(4); i > 0; i--) writeValue(writer, field, depth);
      writer.join();
    }
  }
  if (below(20) === 0) writer.tag(999, WireType.Varint).uint32(7);
  return writer.finish();
}

test("a frame is decoded as by protobuf-es, whatever it contains", () => {
  const bodies = new Set<string | undefined>();
  for (let i = 0; i < 600; i++) {
    const event = new BinaryWriter().tag(FrameSchema.field.events.number, WireType.LengthDelimited).bytes(randomMessage(EventSchema, 2)).finish();
    for (const bytes of i % 30 > 0 ? [event] : [event, randomMessage(FrameSchema, 3)]) {
      const [frame, expected] = [decodeFrame(bytes), fromBinary(FrameSchema, bytes)];
      // The comparison of vitest takes long.
      if (!isDeepStrictEqual(frame, expected)) expect(frame).toStrictEqual(expected);
      bodies.add(frame.events[0]?.body.case);
    }
    expect(() => decodeFrame(event.subarray(0, -1))).toThrow();
  }
  expect([...bodies]).toEqual(expect.arrayContaining(EventSchema.oneofs[0].fields.map((f) => f.localName)));
});
