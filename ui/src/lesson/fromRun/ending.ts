/** Compares how a lesson ends with how its run does. */
import { toJsonString } from "@bufbuild/protobuf";
import { t } from "../../i18n";
import type { Cluster, Peer } from "../../model/state/state";
import { formatList } from "../../model/words/format";
import { RaftCommandResponseSchema } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../pb/sessionpb/v1/event_pb";

const peersOf = ({ stores }: Cluster): Peer[] => stores.flatMap(({ peers }) => peers);

function leaders(cluster: Cluster): unknown {
  return peersOf(cluster).flatMap(({ regionId, storeId, role, term }) => (role === Role.LEADER ? [[regionId, storeId, term]] : []));
}

function logs(cluster: Cluster): unknown {
  return peersOf(cluster).map(({ regionId, storeId, commit, entries }) => {
    return [regionId, storeId, commit, entries.map(({ index, term, description }) => [index, term, description])];
  });
}

function answers({ operations }: Cluster): unknown {
  return operations.map(({ response }) => response && toJsonString(RaftCommandResponseSchema, response));
}

/** A sentence about the differences; "" if there are none. */
export function compareEndings(run: Cluster, lesson: Cluster): string {
  const differs = (part: (cluster: Cluster) => unknown): boolean => JSON.stringify(part(run)) !== JSON.stringify(part(lesson));
  const parts = [
    ...(differs(leaders) ? [t("the leaders")] : []),
    ...(differs(logs) ? [t("the logs")] : []),
    ...(differs(answers) ? [t("the answers")] : []),
  ];
  if (parts.length === 0) return "";
  return t("At the end of the lesson, {parts} differ from those of your run. Its texts say what happens in the lesson.", {
    parts: formatList(parts),
  });
}
