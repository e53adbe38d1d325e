import { create, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { FrameSchema } from "../../pb/sessionpb/v1/session_pb";
import { readEvents, type EncodedEvents } from "./encodedEvents";

function encode(storeIds: readonly bigint[], stateDigest: bigint): EncodedEvents {
  const events = storeIds.map((storeId) => ({ storeId, stateDigest }));
  return readEvents(1, toBinary(FrameSchema, create(FrameSchema, { events })));
}

test("events that version 0.2 has stored are the same as those with a digest", () => {
  const stored = encode([1n, 2n, 3n], 0n);
  expect(stored.lastCommonSeq(encode([1n, 2n, 3n, 4n], 7n))).toBe(3);
  expect(stored.lastCommonSeq(encode([1n, 2n], 7n))).toBe(2);
  expect(stored.lastCommonSeq(encode([1n, 5n, 3n], 7n))).toBe(1);
});

test("events that version 0.3 has stored are the same as those with the terms of snapshots", () => {
  const withTerm = (snapshotTerm: bigint): EncodedEvents => {
    const frame = create(FrameSchema, {
      events: [
        { body: { case: "logCompacted", value: { snapshotTerm } } },
        { body: { case: "snapshotRestored", value: { peer: { snapshotTerm } } } },
        { body: { case: "storeCrashed", value: { store: { peers: [{ snapshotTerm }] } } } },
      ],
    });
    return readEvents(1, toBinary(FrameSchema, frame));
  };
  expect(withTerm(0n).lastCommonSeq(withTerm(4n))).toBe(3);
});
