/** Reads an opening that covers a whole lesson as a series of states, which can be shown without a core or a player. */
import { fromBinary } from "@bufbuild/protobuf";
import firstMinuteUrl from "../../../build/openings/first-minute.opening?url";
import { applyFrame, noSessionState, type SessionState } from "../../model/eventLog/sessionState";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { FrameSchema, Pace } from "../../pb/sessionpb/v1/session_pb";
import { decodeOpening, type Exchange } from "./opening";

export interface RecordedLesson {
  /** For each step, the states that the reader sees, `sliceMicros` of wall time apart. The last one is where the step ends. */
  readonly steps: readonly (readonly SessionState[])[];
  /** At the end of the last step. */
  readonly run: Run;
}

export async function loadFirstMinute(): Promise<RecordedLesson> {
  const response = await fetch(firstMinuteUrl);
  return readRecordedLesson(decodeOpening(new Uint8Array(await response.arrayBuffer())));
}

export function readRecordedLesson(exchanges: readonly Exchange[]): RecordedLesson {
  const steps: SessionState[][] = [];
  let run!: Run;
  let state = noSessionState;
  let seen: SessionState[] = [];
  for (const {
    command: { command },
    frames,
  } of exchanges) {
    for (const bytes of frames) {
      const frame = fromBinary(FrameSchema, bytes);
      state = applyFrame(state, frame, command.case === "reset");
      if (command.case === "play" && command.value.pace !== Pace.INSTANT && state.status!.playing) seen.push(state);
      // A player asks for the run at the end of each step.
      const result = frame.replies[0]?.result;
      if (result?.case !== "run") continue;
      run = result.value;
      steps.push([...seen, state]);
      seen = [];
    }
  }
  return { steps, run };
}
