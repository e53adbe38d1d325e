/** The rules of a task: which commands it allows, and how many. */
import { t, tn } from "../i18n";
import { readModeFlags } from "../model/state/requests";
import { formatSeries } from "../model/words/format";
import type { Action } from "../pb/sessionpb/v1/run_pb";
import type { TaskRules } from "./lesson";

type ActionCase = NonNullable<Action["action"]["case"]>;

/** Buttons and menus lead to the same actions. */
const commandNames: Readonly<Partial<Record<ActionCase, readonly string[]>>> = {
  crashStore: ["crash"],
  restartStore: ["restart"],
  pauseStore: ["pause"],
  resumeStore: ["resume"],
  timeOutStore: ["timeout"],
  setElectionTimeout: ["timeout"],
  setClock: ["clock"],
  partition: ["partition"],
  setLinks: ["cut", "repair", "mend", "clog", "loss", "latency"],
  setNetwork: ["loss", "latency"],
  setFilters: ["lose", "hold", "delay", "duplicate", "filters"],
  failDisk: ["disk"],
  setDisk: ["disk"],
  corruptDisk: ["disk"],
  heal: ["heal"],
  addStore: ["add"],
  balance: ["balance"],
  setWorkloads: ["clients"],
  holdMessage: ["hold"],
  releaseMessage: ["release"],
  delayMessage: ["delay"],
  duplicateMessage: ["duplicate"],
  dropMessage: ["drop"],
  deliverMessage: ["deliver"],
};

/** The flags that a rule can name, such as "without --stale". */
function flagsOf({ action }: Action): readonly string[] {
  if (action.case === "restartStore") return action.value.wiped ? ["--wiped"] : [];
  if (action.case !== "propose") return [];
  const { admin, header } = action.value.request ?? {};
  if (admin?.request.case === "changePeers") return admin.request.value.force ? ["--force"] : [];
  const flag = readModeFlags.get(header?.readMode);
  return flag ? [flag] : [];
}

/** The commands that lead to an action. */
export function namesOf({ action }: Action): readonly string[] {
  if (action.case !== "propose") return action.case ? (commandNames[action.case] ?? []) : [];
  const { request } = action.value;
  switch (request?.admin?.request.case) {
    case "changePeers":
      return ["add", "remove", "promote", "demote", "change", "leave"];
    case "transferLeader":
      return ["transfer"];
    case "compactLog":
      return ["compact"];
    case "split":
      return ["split"];
  }
  return request?.status ? ["status"] : (request?.requests ?? []).flatMap((r) => (r.request.case ? [r.request.case] : []));
}

/** Why a task does not allow an action, in a sentence; "" if it does. done: the number of actions since the task began. */
export function taskRefusal(rules: TaskRules, action: Action, done: number): string {
  const names = namesOf(action);
  const excluded = [...names, ...flagsOf(action)].find((n) => rules.without.includes(n));
  if (excluded) return t("This task has to be solved without {command}.", { command: excluded });
  if (rules.only.length > 0 && !names.some((n) => rules.only.includes(n))) return t("This task allows only {commands}.", { commands: formatSeries(rules.only) });
  if (rules.commandsMax > 0 && done >= rules.commandsMax) {
    return tn(rules.commandsMax, "This task allows one command. Start it again to try something else.", "This task allows {count} commands. Start it again to try something else.");
  }
  return "";
}
