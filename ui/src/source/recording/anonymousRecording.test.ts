import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { AnswerSchema, LeaderChangeSchema } from "../../pb/etcdpb/v1/etcdpb_pb";
import { RecordingSchema } from "../../pb/sessionpb/v1/session_pb";
import { answerWithoutNames, withoutNames } from "./anonymousRecording";

describe("a recording without names", () => {
  it("has neither names nor addresses nor names of files, and says the same", () => {
    const line = "paris-1: lost connection to paris-10 error=dial tcp 10.0.0.7:2380: lookup etcd-0.prod.example.com on 10.96.0.10:53: no such host";
    const change = create(LeaderChangeSchema, { evidence: [{ file: "paris-1.log", text: line }], advice: ["See https://etcd.io/docs/latest/faq/"] });
    const finding = { kind: "no_leader", text: "paris-1 on rack7 has no leader.", evidence: [{ file: "acme.zip/a.log", text: "no route to 2001:db8::1" }] };
    const answer = create(AnswerSchema, { findings: [finding], notes: ["acme.zip/a.log is short."], names: ["rack7"], title: "paris-1, paris-10" });
    const recording = create(RecordingSchema, {
      answer: toBinary(AnswerSchema, answer),
      notes: ["There is no log of paris-10."],
      segments: [
        {
          keyframe: { stores: [{ id: 1n, name: "paris-1" }, { id: 2n, name: "paris-10" }] },
          events: [
            { storeId: 1n, body: { case: "foundInLog", value: { text: "failed to reach https://etcd-1.internal:2380/raft and [2001:db8::1]:2380" } } },
            { body: { case: "foundInLog", value: { text: "At 16:52:12, paris-10 took over from paris-1.", leaderChange: toBinary(LeaderChangeSchema, change) } } },
          ],
        },
      ],
    });
    const anonymous = withoutNames(recording);
    const text = new TextDecoder().decode(toBinary(RecordingSchema, anonymous));
    expect(text).not.toMatch(/paris|internal|example|2001|10\.0|10\.96|rack7|acme/);
    const found = anonymous.segments[0].events[1].body;
    if (found.case !== "foundInLog") throw new Error("no explanation");
    expect(found.value.text).toBe("At 16:52:12, S2 took over from S1.");
    const [evidence] = fromBinary(LeaderChangeSchema, found.value.leaderChange).evidence;
    expect(evidence).toMatchObject({ file: "log 1", text: "S1: lost connection to S2 error=dial tcp address 3:2380: lookup address 4 on address 5:53: no such host" });
    expect(fromBinary(LeaderChangeSchema, found.value.leaderChange).advice).toEqual(change.advice);
    for (const cleaned of [fromBinary(AnswerSchema, anonymous.answer), answerWithoutNames(answer, [recording])]) {
      const [{ kind, text, evidence }] = cleaned.findings;
      expect([kind, text, cleaned.title, cleaned.names]).toEqual(["no_leader", "S1 on name 1 has no leader.", "S1, S2", []]);
      expect(cleaned.notes).toEqual([`${evidence[0].file} is short.`]);
    }
    expect(recording.notes[0]).toContain("paris-10");
  });
});
