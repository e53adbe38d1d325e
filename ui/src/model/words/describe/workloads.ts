/** Describes workloads. */
import { lazyTexts, t, tc, tn } from "../../../i18n";
import { WorkloadKind, type Workload } from "../../../pb/sessionpb/v1/fault_pb";
import { formatList } from "../format";

export interface WorkloadDescription {
  /** As users type it. */
  readonly name: string;
  /** A whole sentence. */
  readonly does: string;
}

export const workloadDescriptions: Readonly<Record<WorkloadKind, WorkloadDescription>> = {
  [WorkloadKind.UNSPECIFIED]: { name: "clients", does: "" },
  [WorkloadKind.REGISTERS]: lazyTexts({ name: "registers", does: () => t("These clients read, write, compare and delete single keys.") }),
  [WorkloadKind.SETS]: lazyTexts({ name: "sets", does: () => t("These clients add elements to a set and read the whole set.") }),
  [WorkloadKind.COUNTERS]: lazyTexts({ name: "counters", does: () => t("These clients increment a counter if it has not changed since the last read.") }),
  [WorkloadKind.BANK]: lazyTexts({ name: "bank", does: () => t("These clients transfer money between accounts and read all balances at once.") }),
};

/** "4 clients in the registers workload and 1 client in the bank workload"; "none". */
export function describeWorkloads(workloads: readonly Workload[]): string {
  const parts = workloads.filter((w) => w.clients > 0).map(({ clients, kind }) => {
    const workload = workloadDescriptions[kind].name;
    return tn(clients, "{count} client in the {workload} workload", "{count} clients in the {workload} workload", { workload });
  });
  return parts.length > 0 ? formatList(parts) : tc("workload clients", "none");
}
