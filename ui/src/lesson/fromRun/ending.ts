/** Compares how a lesson ends with how its run does. */
import { toJsonString } from "@bufbuild/protobuf";
import { t } from "../../i18n";
import type { Cluster, Peer } from "../../model/state/state";
import { formatList, joinSentences } from "../../model/words/format";
import { RaftCommandResponseSchema } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../pb/sessionpb/v1/event_pb";

const peersOf = ({ stores }: Cluster): Peer[] => stores.flatMap(({ peers }) => peers);

function leaders(cluster: Cluster): unknown {
  const leading = peersOf(cluster).filter(({ role }) => role === Role.LEADER);
  return leading.map(({ regionId, storeId, term }) => [regionId, storeId, term]);
}

function logs(cluster: Cluster): unknown {
  return peersOf(cluster).map(({ regionId, storeId, commit, entries }) => {
    const log = entries.map(({ index, term, description }) => [index, term, description]);
    return [regionId, storeId, commit, log];
  });
}

function answers({ operations }: Cluster): unknown {
  return operations.map(({ response }) => response && toJsonString(RaftCommandResponseSchema, response));
}

/** A sentence about the differences; "" if there are none. */
export function compareEndings(run: Cluster, lesson: Cluster): string {
  const differs = (part: (cluster: Cluster) => unknown): boolean => {
    return JSON.stringify(part(run)) !== JSON.stringify(part(lesson));
  };
  const parts = [
    ...(differs(leaders) ? [t("the leaders")] : []),
    ...(differs(logs) ? [t("the logs")] : []),
    ...(differs(answers) ? [t("the answers")] : []),
  ];
  if (parts.length === 0) return "";
  return joinSentences([
    t("At the end of the lesson, {parts} differ from those of your run.", {
      parts: formatList(parts),
    }),
    t("Its texts say what happens in the lesson."),
  ]);
}
