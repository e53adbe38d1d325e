/** Runs the linearizability check in a worker of its own, because it can take seconds and must be cancellable. */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { fromCore, t } from "../../i18n";
import { HistorySchema, VerdictSchema, type History, type Verdict } from "../../pb/sessionpb/v1/session_pb";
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
  let cancel = () => {};
  const verdict = new Promise<Verdict | null>((resolve, reject) => {
    const close = () => worker.terminate();
    const fail = (reason: string) => {
      close();
      reject(new Error(t("The operations could not be checked: {reason}.", { reason: fromCore(reason) })));
    };
    cancel = () => {
      close();
      resolve(null);
    };
    worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
      switch (data.kind) {
        case "ready":
          post({ kind: "checkHistory", bytes }, [bytes.buffer as ArrayBuffer]);
          break;
        case "verdict":
          close();
          resolve(fromBinary(VerdictSchema, data.bytes));
          break;
        case "died":
          fail(data.reason);
          break;
      }
    };
    worker.onerror = (event) => {
      event.preventDefault();
      fail(event.message || t("its script could not run"));
    };
    void loadWasm().then((module) => post({ kind: "start", module }));
  });
  return { verdict, cancel };
}
