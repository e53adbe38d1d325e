/** Runs the linearizability check in a worker of its own, because it can take seconds and must be cancellable. */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { fromCore, t } from "../../i18n";
import { HistorySchema, VerdictSchema, type History, type Verdict } from "../../pb/sessionpb/v1/session_pb";
import { resultOf } from "../workerJob";
import { loadWasm } from "./loadWasm";
import type { FromWorker, ToWorker } from "./workerMessages";

export interface CheckRun {
  /** Resolves with null if cancelled; rejects if the check could not run. */
  readonly verdict: Promise<Verdict | null>;
  /** Stops the check. Does nothing after a first call or after the verdict. */
  cancel(): void;
}

export function checkHistory(history: History): CheckRun {
  const worker = new Worker(new URL("./worker.ts", import.meta.url), { type: "module", name: "raftplay linearizability check" });
  const bytes = toBinary(HistorySchema, history);
  const post = (message: ToWorker, transfer: Transferable[] = []) => worker.postMessage(message, transfer);
  const cancelled = new AbortController();
  const noScript = (): string => t("its script could not run");
  const verdict = resultOf(worker, cancelled.signal, noScript, (message: FromWorker) => {
    if (message.kind === "ready") post({ kind: "checkHistory", bytes }, [bytes.buffer as ArrayBuffer]);
    if (message.kind === "died") throw new Error(message.reason);
    return message.kind === "verdict" ? fromBinary(VerdictSchema, message.bytes) : undefined;
  }).catch((error: Error) => {
    if (cancelled.signal.aborted) return null;
    throw new Error(t("The operations could not be checked: {reason}.", { reason: fromCore(error.message) }));
  });
  void loadWasm().then((module) => post({ kind: "start", module }));
  return { verdict, cancel: () => cancelled.abort() };
}
