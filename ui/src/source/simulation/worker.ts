/** The worker's side of simulation.ts and linearizabilityCheck.ts: runs the Go core and passes bytes through. */
import { msg } from "../../i18n";
import type { Program, Snapshots } from "./snapshots";
import { startInstance } from "./startInstance";
import type { FromWorker, ToWorker } from "./workerMessages";

/** Globals set by wasm/main_js.go. */
declare const globalThis: {
  raftplayHandle?: Program["handle"];
  raftplayCheckHistory?: Program["checkHistory"];
};

const scope = self as unknown as {
  postMessage(message: FromWorker, transfer?: Transferable[]): void;
  onmessage: (event: MessageEvent<ToWorker>) => void;
};

let start: () => Promise<Program>;
let program: Program;
let snapshots: Snapshots | undefined;

function reportDeath(error: unknown): void {
  const reason = error instanceof Error ? error.message : String(error);
  scope.postMessage({ kind: "died", reason });
}

async function startProgram(module: WebAssembly.Module): Promise<Program> {
  const instance = await startInstance(module, reportDeath);
  const { raftplayHandle: handle, raftplayCheckHistory: checkHistory } = globalThis;
  if (!handle || !checkHistory) throw new Error(msg("the core did not start").text);
  return { ...instance, handle, checkHistory };
}

async function loadSnapshots(): Promise<Snapshots> {
  return (snapshots ??= new (await import("./snapshots")).Snapshots(program, start));
}

async function receive(message: ToWorker): Promise<void> {
  switch (message.kind) {
    case "start":
      start = () => startProgram(message.module);
      // It loads while the program starts.
      if (message.snapshot) void import("./snapshots");
      program = await start();
      if (message.snapshot) (await loadSnapshots()).add(message.snapshot);
      scope.postMessage({ kind: "ready" });
      break;
    case "request": {
      if (message.snapshot) program = await snapshots!.load(message.snapshot);
      const bytes = program.handle(message.bytes);
      scope.postMessage({ kind: "frame", bytes }, [bytes.buffer as ArrayBuffer]);
      break;
    }
    case "save": {
      const { id, branchId, seq, others } = message;
      let dropped: readonly number[];
      try {
        await loadSnapshots();
        snapshots!.keep(others);
        dropped = snapshots!.save(id, branchId, seq);
      } catch {
        // There is no memory for it, or no network. Without it, the run is repeated.
        dropped = [id];
      }
      scope.postMessage({ kind: "saved", dropped });
      break;
    }
    case "copy": {
      const snapshot = snapshots?.copy(message.id) ?? null;
      scope.postMessage({ kind: "copied", snapshot }, snapshot ? [snapshot.words.buffer as ArrayBuffer] : []);
      break;
    }
    case "checkHistory": {
      const bytes = program.checkHistory(message.bytes);
      scope.postMessage({ kind: "verdict", bytes }, [bytes.buffer as ArrayBuffer]);
    }
  }
}

scope.onmessage = ({ data }) => void receive(data).catch(reportDeath);
