/** Commands on workload clients: clients registers 4, clients registers 4 200/s, clients bank off, clients off. */
import { msg, t } from "../../i18n";
import { WorkloadKind, type Workload } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { unsupportedReason } from "../actions/capabilities";
import { commandsPerSecond, countClients, withClients, workloadKinds, type WorkloadCommand } from "../actions/workloadSettings";
import { workloadDescriptions } from "../words/describe/workloads";
import { capitalize, formatList } from "../words/format";
import type { CommandDefinition } from "./definition";
import type { CommandLimits } from "./limits";
import { CommandSyntaxError, type Token } from "./tokenizer";
import { parseRate } from "./units";

export const workloadNames: readonly string[] = [...workloadKinds.map((k) => workloadDescriptions[k].name), "off"];

/** The end of "4 200/s" and "4 at 200 per second". */
const rateAtEnd = /(?:^| )(?:at )?(\S+?) ?(?:ops ?|commands )?(?:\/ ?|per |a )s(?:ec(?:ond)?)?$/;

export const clientsCommand: CommandDefinition = {
  name: "clients",
  needs: Capability.WORKLOADS,
  examples: [
    {
      template: "clients registers 4",
      does: msg("starts four clients that read and write single keys; also: sets, counters, bank"),
    },
    {
      template: "clients registers 4 200/s",
      does: msg("does the same, with 200 commands a second from all clients together"),
    },
    {
      template: "clients bank off",
      does: msg("stops the clients of one workload; clients off stops all of them"),
    },
  ],
  parse: ({ args }, limits) => ({ kind: "clients", ...parseWorkloadCommand(args, limits) }),
  complete: ({ args }) => [workloadNames, ["off"]][args.length] ?? [],
  print: (action) => action.case === "setWorkloads" && printWorkloads(action.value.workloads),
};

/** One line sets the clients of one workload, and perhaps the rate. */
function printWorkloads(workloads: readonly Workload[]): string[] {
  if (workloads.length === 0) return ["clients off"];
  // Think times are rounded up, so their rate can be a little below the one that was typed.
  const rate = commandsPerSecond(workloads);
  return workloadKinds.flatMap((kind) => {
    const line = `clients ${workloadDescriptions[kind].name} ${countClients(workloads, kind) || "off"}`;
    return [line, `${line} ${Math.round(rate)}/s`, `${line} ${Math.ceil(rate)}/s`];
  });
}

function parseWorkloadCommand(args: readonly Token[], limits: CommandLimits): WorkloadCommand {
  const [first, ...rest] = args.map((token) => token.text.toLowerCase());
  if (first === "off" && rest.length === 0) return { workload: WorkloadKind.UNSPECIFIED, clients: 0 };
  const workload = workloadKinds.find((k) => workloadDescriptions[k].name === first);
  if (workload === undefined) {
    const names = formatList(workloadKinds.map((k) => workloadDescriptions[k].name));
    throw new CommandSyntaxError(t("Choose a workload: {names}. For example: clients registers 4. To stop all clients: clients off", { names }));
  }
  const line = rest.join(" ");
  if (line === "off") return { workload, clients: 0 };
  if (limits.clientsMax === 0) throw new CommandSyntaxError(capitalize(unsupportedReason(Capability.WORKLOADS)));
  const rate = rateAtEnd.exec(line)?.[1];
  const count = line.replace(rateAtEnd, "") || "1";
  if (count.includes(" ")) {
    throw new CommandSyntaxError(t("clients {workload} takes a number and optionally a rate, for example: clients {workload} 4 200/s", { workload: first }));
  }
  const clients = /^\d{1,9}$/.test(count) ? Number(count) : NaN;
  if (!(clients <= limits.clientsMax)) {
    throw new CommandSyntaxError(t("The number of clients must be a whole number from 0 to {limit}, not {text}", { limit: limits.clientsMax, text: args[1].text }));
  }
  if (rate === undefined || clients === 0) return { workload, clients };
  const workloads = withClients(limits.cluster?.config?.workloads ?? [], workload, clients);
  return { workload, clients, rate: parseRate(rate, workloads, limits.commandsPerSecondMax ?? 0) };
}
