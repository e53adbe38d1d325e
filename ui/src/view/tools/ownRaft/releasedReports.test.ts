import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { toJson } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { ReportSchema } from "../../../pb/ownraftpb/v1/ownraftpb_pb";
import { decodeRecording, reportOf } from "../../../source/recording/recording";

const testdata = "../server/raftplay/testdata";
const reports = readdirSync(testdata, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".report"));

test.each(reports)("the recording of %s opens with all its events and findings", async (name) => {
  const read = (extension: string) => readFileSync(join(testdata, name.replace(/\.report$/, extension)));
  const recording = await decodeRecording(new Blob([read(".raftplay")]));
  expect(toJson(ReportSchema, reportOf(recording)!)).toEqual(JSON.parse(read(".report").toString()));

  const lines = read(".events").toString().trim().split("\n");
  const released = lines.filter((line) => !line.endsWith('"keyframe"'));
  const understood = recording.segments.flatMap((segment) => segment.events).filter((event) => event.body.case);
  expect(understood).toHaveLength(released.length);
});
