/** The condition that is true when something like an event happens again; "" if there is none. */
import { Role, SnapshotStage } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { LoggedEvent } from "../eventLog/eventLog";

export function eventCondition({ event: { body }, storeId, regionId, message, group }: LoggedEvent): string {
  const store = `S${storeId}`;
  // Conditions are about the first region.
  if (regionId > 1) return "";
  switch (body.case) {
    case "roleChanged": {
      const { role, roleBefore } = body.value;
      if (role === roleBefore) return "";
      if (role === Role.LEADER) return `${store} leads`;
      if (role !== Role.FOLLOWER) return `${store} asks for votes`;
      return roleBefore === Role.LEADER ? `${store} steps down` : "";
    }
    case "messageSent":
      if (!message || message.type > MessageType.HEARTBEAT_RESPONSE) return "";
      return `S${message.from} sends S${message.to} a ${MessageType[message.type].toLowerCase().replaceAll("_", "-")}`;
    case "messageLost":
      return "a message is lost";
    case "operationEnded":
      return group === "client" ? "the client is answered" : "";
    case "storeCrashed":
      return `${store} has crashed`;
    case "storeStarted":
      return `${store} is up`;
    case "storePaused":
      return `${store} is paused`;
    case "snapshotProgress":
      return body.value.stage === SnapshotStage.STARTED ? "a snapshot begins" : "";
    case "snapshotRestored":
      return `${store} takes a snapshot`;
    case "logCompacted":
      return `${store}'s log is compacted`;
    case "violation":
      return "a check fails";
    default:
      return "";
  }
}
