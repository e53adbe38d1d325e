/** The workload clients: how many of each kind, and their timing. */
import { create } from "@bufbuild/protobuf";
import { WorkloadKind, WorkloadSchema, type Workload } from "../../pb/sessionpb/v1/fault_pb";

export const workloadKinds = [
  WorkloadKind.REGISTERS,
  WorkloadKind.SETS,
  WorkloadKind.COUNTERS,
  WorkloadKind.BANK,
] as const;

/** The timing of the workload clients, which is the same for every kind. */
export interface WorkloadTiming {
  readonly thinkMicros: number;
  readonly timeoutMicros: number;
  readonly attemptsMax: number;
}

const workloadTimingDefault: WorkloadTiming = { thinkMicros: 200_000, timeoutMicros: 1_000_000, attemptsMax: 3 };

/** Few objects, so that many operations are concurrent and the check has something to find. */
const objectsDefault: Readonly<Record<WorkloadKind, number>> = {
  [WorkloadKind.UNSPECIFIED]: 0,
  [WorkloadKind.REGISTERS]: 3,
  [WorkloadKind.SETS]: 1,
  [WorkloadKind.COUNTERS]: 2,
  [WorkloadKind.BANK]: 1,
};

export function countClients(workloads: readonly Workload[], kind: WorkloadKind): number {
  return countAllClients(workloads.filter((w) => w.kind === kind));
}

export function countAllClients(workloads: readonly Workload[]): number {
  return workloads.reduce((sum, w) => sum + w.clients, 0);
}

export function workloadTiming(workloads: readonly Workload[]): WorkloadTiming {
  const [first] = workloads;
  if (!first) return workloadTimingDefault;
  return {
    thinkMicros: Number(first.thinkMicros),
    timeoutMicros: Number(first.timeoutMicros),
    attemptsMax: first.attemptsMax,
  };
}

/** Changes the number of clients of one kind and leaves the others unchanged. */
export function withClients(workloads: readonly Workload[], kind: WorkloadKind, clients: number): readonly Workload[] {
  const same = workloads.find((w) => w.kind === kind) ?? timed(create(WorkloadSchema, { kind, objects: objectsDefault[kind] }), workloadTiming(workloads));
  const changed = clients > 0 ? [{ ...same, clients }] : [];
  return workloadKinds.flatMap((k) => (k === kind ? changed : workloads.filter((w) => w.kind === k)));
}

/** The rate at which the clients would send commands if every response came at once. */
export function commandsPerSecond(workloads: readonly Workload[]): number {
  return workloads.reduce((sum, w) => sum + (w.clients * 1e6) / Number(w.thinkMicros), 0);
}

/** The limits of core/sim. */
const thinkMicrosMin = 1_000;
const thinkMicrosMax = 60_000_000;

/** The rates that these clients can be given. rateMax is the source's limit, or 0. */
export function rateRange(workloads: readonly Workload[], rateMax: number): { readonly min: number; readonly max: number } {
  const clients = countAllClients(workloads);
  return { min: Math.ceil((clients * 1e6) / thinkMicrosMax), max: Math.min(rateMax || Infinity, (clients * 1e6) / thinkMicrosMin) };
}

/** Sets the think time so that all clients together send at most this many commands a second. */
export function withRate(workloads: readonly Workload[], rate: number): readonly Workload[] {
  const thinkMicros = Math.ceil((countAllClients(workloads) * 1e6) / rate);
  return withTiming(workloads, { ...workloadTiming(workloads), thinkMicros });
}

export interface WorkloadCommand {
  /** UNSPECIFIED: all kinds. */
  readonly workload: WorkloadKind;
  readonly clients: number;
  /** Commands a second, of all clients together. Without it, each client keeps its pace. */
  readonly rate?: number;
}

export function workloadsAfter({ workload, clients, rate }: WorkloadCommand, before: readonly Workload[]): readonly Workload[] {
  if (workload === WorkloadKind.UNSPECIFIED) return [];
  const after = withClients(before, workload, clients);
  return rate === undefined ? after : withRate(after, rate);
}

/** What "Start load" starts. */
export const workloadsDefault = (): readonly Workload[] => withClients([], WorkloadKind.REGISTERS, 4);

export function withTiming(workloads: readonly Workload[], timing: WorkloadTiming): readonly Workload[] {
  return workloads.map((w) => timed(w, timing));
}

function timed(workload: Workload, { thinkMicros, timeoutMicros, attemptsMax }: WorkloadTiming): Workload {
  return { ...workload, thinkMicros: BigInt(thinkMicros), timeoutMicros: BigInt(timeoutMicros), attemptsMax };
}
