/** What the real reader of logs makes of the repository's etcd logs. */
import { readdirSync, readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { fromBinary } from "@bufbuild/protobuf";
import { AnswerSchema, type Answer } from "../../src/pb/etcdpb/v1/etcdpb_pb";
import { RecordingSchema, type Recording } from "../../src/pb/sessionpb/v1/session_pb";

const scope = globalThis as unknown as {
  Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
  raftplayLogs: { open(name: string): void; write(piece: Uint8Array): unknown; close(): void; finish(): { recordings: Uint8Array[] } };
};

const testdata = "../internal/explain/testdata";
export const folders = ["incidents", "troubles"].flatMap((kind) => readdirSync(`${testdata}/${kind}`).map((name) => `${kind}/${name}`));
let module: WebAssembly.Module | undefined;

export async function explain(folder: string): Promise<{ recording: Recording; answer: Answer }> {
  await import(/* @vite-ignore */ new URL("../../build/wasm_exec.js", import.meta.url).href);
  module ??= await WebAssembly.compile(readFileSync("build/tools.wasm"));
  const go = new scope.Go();
  void go.run(await WebAssembly.instantiate(module, go.importObject));
  for (const name of readdirSync(`${testdata}/${folder}`).filter((file) => file.endsWith(".gz"))) {
    scope.raftplayLogs.open(name);
    scope.raftplayLogs.write(gunzipSync(readFileSync(`${testdata}/${folder}/${name}`)));
    scope.raftplayLogs.close();
  }
  const recording = fromBinary(RecordingSchema, scope.raftplayLogs.finish().recordings[0]);
  return { recording, answer: fromBinary(AnswerSchema, recording.answer) };
}
