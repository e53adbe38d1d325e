import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { MessageSchema, SnapshotSignal } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { messageFromProto } from "../../state/reducer/fromProto";
import { messageDetail, oneMessageLabel } from "./messages";

test.each([
  [MessageType.SNAPSHOT, SnapshotSignal.PROBE, "a snapshot probe: asks whether everything up to chunk 2 has arrived"],
  [MessageType.SNAPSHOT_ACK, SnapshotSignal.GAP, "a snapshot acknowledgement: lacks chunk 3, and requests it again"],
  [MessageType.SNAPSHOT_ACK, SnapshotSignal.BUSY, "a snapshot acknowledgement: is busy, and asks the sender to wait"],
])("a message of type %i with signal %i is %s", (type, snapshotSignal, expected) => {
  const message = messageFromProto(create(MessageSchema, { type, snapshotSignal, chunk: 3 }));
  expect(`${oneMessageLabel(message)}: ${messageDetail(message)}`).toBe(expected);
});
