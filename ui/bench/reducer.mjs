/** Measures the complete path in one thread: the simulation of a busy client in wasm, with checks and recording, and what the page does
 *  with its events. For comparison, `bin/bench.wasm` measures the bare loop of RawNodes in the same run. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { build } from "vite";
import { medians } from "./table.mjs";

const rounds = 5;
const roundMillis = 1_000;
const budgetMicros = 8_000n;

/** Returns the messages per second of the bare loop, of the complete path, and of the page's part alone. */
export async function reducerSpeeds() {
  // As the page is built: Vite's development server would make every import slower.
  await build({ configFile: "vite.config.ts", logLevel: "error", build: { ssr: "bench/core.ts", outDir: "build/bench/node", copyPublicDir: false } });
  const page = await import("../build/bench/node/core.js");
  const run = startRun(await startWasm(), page);
  return medians(rounds, () => {
    const bare = bareSpeed();
    const { messages, pageMillis, millis } = run();
    return { bare, whole: messages / (millis / 1000), reducer: messages / (pageMillis / 1000) };
  });
}

/** Returns the messages per second of the bare loop, as printed by server/internal/dev/bench/core. */
function bareSpeed() {
  const output = execFileSync(".ci/exec-wasm", ["bin/bench.wasm", "-rounds", "1"], { cwd: "..", encoding: "utf8" });
  const match = /^plain loop.*?\s(\d+)\s*$/m.exec(output);
  if (!match) throw new Error(`bench.wasm printed no bare loop:\n${output}`);
  return Number(match[1]);
}

async function startWasm() {
  await import("../build/wasm_exec.js");
  const go = new globalThis.Go();
  const { instance } = await WebAssembly.instantiate(readFileSync("build/raftplay.wasm"), go.importObject);
  void go.run(instance);
  return globalThis.raftplayHandle;
}

/** Starts a run with the fastest network and disk, as in server/internal/dev/bench/core. Returns a function that plays it for one round. */
function startRun(handle, { create, toBinary, RequestSchema, Pace, decodeFrame, applyEvent, noCluster }) {
  let cluster = noCluster;
  let messages = 0;
  let pageMillis = 0;
  const send = (...commands) => {
    const request = create(RequestSchema, { commands: commands.map((command) => ({ command })), elapsedMicros: 2n * budgetMicros, budgetMicros });
    const bytes = handle(toBinary(RequestSchema, request));
    const began = performance.now();
    const frame = decodeFrame(bytes);
    for (const event of frame.events) {
      if (event.body.case === "messageSent") messages++;
      cluster = applyEvent(cluster, event);
    }
    pageMillis += performance.now() - began;
    for (const reply of frame.replies) if (reply.failure) throw new Error(reply.failure);
    return frame;
  };
  const { configDefault: config, limits } = send().hello;
  config.network.latencyMicros = limits.latencyMicrosMin;
  config.network.jitterMicros = config.disk.writeMicros = config.disk.fsyncMicros = 0n;
  const workload = { kind: 1, clients: 1, objects: 3, thinkMicros: 1_000n, timeoutMicros: 500_000n, attemptsMax: 5 };
  const action = { action: { case: "setWorkloads", value: { workloads: [workload] } } };
  send({ case: "reset", value: { run: { config } } }, { case: "act", value: { action } }, { case: "play", value: { pace: Pace.FIXED, speedPpm: 100_000_000n } });
  const play = (until) => {
    while (performance.now() < until) send();
  };
  play(performance.now() + 2 * roundMillis);
  return () => {
    messages = pageMillis = 0;
    const began = performance.now();
    play(began + roundMillis);
    if (cluster.violations.length > 0) throw new Error(cluster.violations[0].message);
    return { messages, pageMillis, millis: performance.now() - began };
  };
}
