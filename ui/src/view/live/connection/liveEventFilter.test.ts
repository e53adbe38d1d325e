import { describe, expect, it } from "vitest";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { showEverything, heartbeats, filterToProto, messageTypes, describeRefusal, describeLiveFilter, isUnfiltered, withHiddenTypes, validationError } from "./liveEventFilter";

describe("live event filter", () => {
  it("shows everything by default and is then sent as empty lists", () => {
    expect(isUnfiltered(showEverything)).toBe(true);
    expect(describeLiveFilter(showEverything)).toBe("everything");
    expect(filterToProto(showEverything)).toEqual({ regionIds: [], storeIds: [], excludeTypes: [], excludeTicks: false });
  });

  it("has a text description", () => {
    const quiet = withHiddenTypes(showEverything, heartbeats);
    const words = [
      quiet,
      { ...quiet, regions: [2], stores: [1, 3] },
      { ...showEverything, regions: [2, 5] },
      { ...showEverything, regions: [1, 2, 3, 4, 5], stores: [1, 2, 3, 4, 5, 6] },
      { ...showEverything, ticks: false },
      { ...quiet, ticks: false, stores: [2] },
      withHiddenTypes(showEverything, messageTypes),
      withHiddenTypes(showEverything, [MessageType.HEARTBEAT]),
      withHiddenTypes(showEverything, [...heartbeats, MessageType.APPEND_RESPONSE]),
      withHiddenTypes(showEverything, [...heartbeats, ...messageTypes.slice(5, 10)]),
      withHiddenTypes(showEverything, messageTypes.slice(9)),
    ].map(describeLiveFilter);
    expect(words).toEqual([
      "everything except heartbeats",
      "region 2 on S1, S3, without heartbeats",
      "regions 2 and 5",
      "5 regions on 6 stores",
      "everything except ticks",
      "everything on S2, without heartbeats and ticks",
      "everything except messages",
      "everything except leaders' heartbeats",
      "everything except heartbeats and append responses",
      "everything except heartbeats and 5 other message types",
      "everything except 10 message types",
    ]);
    expect(words.every((w) => !/undefined|NaN/.test(w))).toBe(true);
  });

  it("is sent as it was chosen", () => {
    const chosen = withHiddenTypes({ ...showEverything, regions: [2], stores: [1, 3], ticks: false }, [MessageType.VOTE, MessageType.APPEND]);
    expect(isUnfiltered(chosen)).toBe(false);
    expect(filterToProto(chosen)).toEqual({
      regionIds: [2n],
      storeIds: [1n, 3n],
      excludeTypes: [MessageType.APPEND, MessageType.VOTE],
      excludeTicks: true,
    });
  });

  it("describes a refusal by the server in one sentence", () => {
    const sentence = "The server refused the change: more than 50 commands a second. The page shows the same events as before.";
    expect([describeRefusal("more than 50 commands a second"), describeRefusal("more than 50 commands a second. ")]).toEqual([sentence, sentence]);
  });

  it("names every message type once", () => {
    const known = Object.values(MessageType).filter((t) => typeof t === "number" && t !== MessageType.UNSPECIFIED);
    expect([...messageTypes].sort((a, b) => a - b)).toEqual(known);
    expect(heartbeats).toEqual([MessageType.HEARTBEAT, MessageType.HEARTBEAT_RESPONSE, MessageType.STORE_HEARTBEAT]);
  });

  it("rejects a selection of nothing, because an empty list would mean everything", () => {
    expect(validationError(showEverything)).toBe("");
    expect(validationError({ ...showEverything, regions: [] })).toMatch(/^Select at least one region/);
    expect(validationError({ ...showEverything, stores: [] })).toMatch(/^Select at least one store/);
  });
});
