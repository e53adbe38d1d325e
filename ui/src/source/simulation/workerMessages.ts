/** All messages between the page and its workers. Buffers are transferred, errors are plain data. */
import type { SnapshotCopy } from "./snapshots";

export type ToWorker =
  /** snapshot: from another worker. */
  | { readonly kind: "start"; readonly module: WebAssembly.Module; readonly snapshot?: SnapshotCopy | null }
  /** A sessionpb.v1.Request. snapshot: the one to go back to before; 0 for none. */
  | { readonly kind: "request"; readonly bytes: Uint8Array; readonly snapshot: number }
  /** Saves a snapshot at this position. others: those that are still needed. */
  | { readonly kind: "save"; readonly id: number; readonly branchId: number; readonly seq: number; readonly others: readonly number[] }
  /** Copies a snapshot for another worker. */
  | { readonly kind: "copy"; readonly id: number }
  /** A sessionpb.v1.History. */
  | { readonly kind: "checkHistory"; readonly bytes: Uint8Array };

export type FromWorker =
  | { readonly kind: "ready" }
  /** The last request waits for the download of the core, however long that takes, or after that for the core to catch up. */
  | { readonly kind: "waiting"; readonly hasArrived: boolean }
  /** A sessionpb.v1.Frame, the response to the last request. */
  | { readonly kind: "frame"; readonly bytes: Uint8Array }
  /** The last snapshot was saved. dropped: those that no longer exist, which may include it. */
  | { readonly kind: "saved"; readonly dropped: readonly number[] }
  /** null if the snapshot no longer exists. */
  | { readonly kind: "copied"; readonly snapshot: SnapshotCopy | null }
  /** A sessionpb.v1.Verdict on the last history. */
  | { readonly kind: "verdict"; readonly bytes: Uint8Array }
  /** The Go runtime has ended; the worker no longer responds. */
  | { readonly kind: "died"; readonly reason: string };

/** A worker, or what stands in for it; see standIn.ts. */
export interface CoreWorker {
  onmessage: ((event: MessageEvent<FromWorker>) => void) | null;
  postMessage(message: ToWorker, transfer: Transferable[]): void;
  terminate(): void;
}

export type CreateStandIn = (worker: CoreWorker) => CoreWorker;
