import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { put } from "../../../../tools/testing/eventScript";
import { noCluster } from "../../../model/state/state";
import { describeClient } from "../../../model/words/describe/client";
import { ActionSchema } from "../../../pb/sessionpb/v1/run_pb";
import { ReplySchema, type Reply } from "../../../pb/sessionpb/v1/session_pb";
import { LiveRequests } from "./liveRequests.svelte";

const ok = create(ReplySchema, { result: { case: "act", value: { response: {} } } });
const failed = (failure: string): Reply => create(ReplySchema, { failure });

test.each([
  ["is refused", failed("region 1 has no leader"), "bad"],
  ["times out", failed("the cluster did not respond, so the command may or may not have been applied: timeout"), "unsure"],
  ["loses its connection", null, "unsure"],
])("the client keeps showing a write that %s, and not the ok before it", async (_, reply, tone) => {
  const requests = new LiveRequests();
  const write = (city: string, result: Reply | null): Promise<Reply | null> =>
    requests.track(create(ActionSchema, { action: { case: "propose", value: { request: put("city", city) } } }), 0, async () => result);
  await write("Oslo", ok);
  await write("Rome", reply);
  // The events have an attempt, and lack its end.
  const attempt = { ...requests.operations[1], id: 70, toStore: 2, response: null };
  for (const operations of [[], [attempt]]) {
    expect(describeClient({ ...noCluster, operations }, requests.operations, 1e6)).toMatchObject({
      command: "put city Rome",
      tone,
      note: "",
    });
  }
});
