/** Decides at which events a step to the next interesting event ends, as core/pb/sessionpb/v1/interesting.go does. */
import interestingBodies from "../../../../core/pb/sessionpb/v1/interesting.txt?raw";
import { Role, SnapshotStage, type Event } from "../../pb/sessionpb/v1/event_pb";

const alwaysInteresting = new Set(interestingBodies.trim().split("\n"));

export function isInteresting({ body }: Event): boolean {
  switch (body.case) {
    case undefined:
      return false;
    case "roleChanged": {
      // An election begins, or leadership begins or ends.
      const { role, roleBefore } = body.value;
      return role !== roleBefore && (role === Role.LEADER || roleBefore === Role.LEADER || roleBefore === Role.FOLLOWER);
    }
    case "snapshotProgress":
      // The receiver reports the success.
      return body.value.stage === SnapshotStage.FAILED;
    case "storeStateReported":
      // Events are missing, or the store can no longer be reached.
      return body.value.eventsLeftOut > 0n || !body.value.store?.up;
    case "foundInLog":
      return body.value.leaderChange.length > 0;
    default:
      return alwaysInteresting.has(body.case);
  }
}
