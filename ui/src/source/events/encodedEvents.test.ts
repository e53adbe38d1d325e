import { create, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { FrameSchema } from "../../pb/sessionpb/v1/session_pb";
import { readEvents, type EncodedEvents } from "./encodedEvents";

function encode(storeIds: readonly bigint[]): EncodedEvents {
  const events = storeIds.map((storeId) => ({ storeId }));
  return readEvents(1, toBinary(FrameSchema, create(FrameSchema, { events })));
}

test("two lists of events have those in common that come before their first difference", () => {
  const stored = encode([1n, 2n, 3n]);
  expect(stored.lastCommonSeq(encode([1n, 2n, 3n, 4n]))).toBe(3);
  expect(stored.lastCommonSeq(encode([1n, 2n]))).toBe(2);
  expect(stored.lastCommonSeq(encode([1n, 5n, 3n]))).toBe(1);
});
