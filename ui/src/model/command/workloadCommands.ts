/** Commands on workload clients: clients registers 4, clients bank off, clients off. */
import { t } from "../../i18n";
import { WorkloadKind } from "../../pb/sessionpb/v1/fault_pb";
import { workloadKinds } from "../actions/workloadSettings";
import { workloadDescriptions } from "../describe/workloads";
import { formatList } from "../format";
import { CommandSyntaxError, type Token } from "./tokenizer";

export interface WorkloadCommand {
  /** UNSPECIFIED: all kinds. */
  readonly workload: WorkloadKind;
  readonly clients: number;
}

export const workloadNames: readonly string[] = [...workloadKinds.map((k) => workloadDescriptions[k].name), "off"];

export function parseWorkloadCommand(args: readonly Token[], clientsMax: number): WorkloadCommand {
  const [first, second] = args.map((t) => t.text.toLowerCase());
  if (first === "off" && args.length === 1) return { workload: WorkloadKind.UNSPECIFIED, clients: 0 };
  const workload = workloadKinds.find((k) => workloadDescriptions[k].name === first);
  if (workload === undefined) {
    const names = formatList(workloadKinds.map((k) => workloadDescriptions[k].name));
    throw new CommandSyntaxError(t("Choose a workload: {names}. For example: clients registers 4. To stop all clients: clients off", { names }));
  }
  if (args.length > 2) throw new CommandSyntaxError(t("clients {workload} takes a number, for example: clients {workload} 4", { workload: first }));
  if (second === "off") return { workload, clients: 0 };
  const clients = second === undefined ? 1 : /^\d{1,9}$/.test(second) ? Number(second) : NaN;
  if (!(clients <= clientsMax)) {
    throw new CommandSyntaxError(t("The number of clients must be a whole number from 0 to {limit}, not {text}", { limit: clientsMax, text: args[1].text }));
  }
  return { workload, clients };
}
