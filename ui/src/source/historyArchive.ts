/** The details of a cluster's history, from its server or from a recording. A string says why there are none, in English. */
import { fromBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { msg } from "../i18n";
import { PastSchema, type Past, type PastEvent, type Replay, type ReplayKey } from "../pb/journalpb/v1/past_pb";
import type { GetPastSchema } from "../pb/sessionpb/v1/session_pb";
import type { Source } from "./source";

export interface HistoryArchive {
  replay(key: ReplayKey): Promise<Replay | string>;
  details(entryId: bigint, firstEvent: number): Promise<readonly PastEvent[] | string>;
}

const noResponse = msg("the connection was lost before a response arrived").text;
const notRecorded = msg("this recording does not include that").text;

export function liveArchive(source: Source): HistoryArchive {
  async function ask(value: MessageInitShape<typeof GetPastSchema>): Promise<Past | string> {
    const reply = await source.send({ case: "getPast", value });
    return reply ? reply.failure || fromBinary(PastSchema, reply.past) : noResponse;
  }
  return {
    async replay({ entryId, regionId }) {
      const past = await ask({ entryId, regionId });
      return typeof past === "string" ? past : past.replays[0];
    },
    async details(entryId, firstEvent) {
      const past = await ask({ entryId, firstEvent });
      return typeof past === "string" ? past : past.details[0].events;
    },
  };
}

export function recordedArchive({ replays, details }: Past): HistoryArchive {
  return {
    replay: ({ entryId, regionId }) =>
      Promise.resolve(replays.find(({ key }) => key?.entryId === entryId && key.regionId === regionId) ?? notRecorded),
    details: (entryId, firstEvent) =>
      Promise.resolve(details.find((d) => d.entryId === entryId && d.firstEvent === firstEvent)?.events ?? notRecorded),
  };
}
