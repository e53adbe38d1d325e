import { clone, create } from "@bufbuild/protobuf";
import { ConfigSchema, RunSchema, type Config, type Run } from "../../pb/sessionpb/v1/run_pb";

/** The same actions at the same times, with other settings. The position keeps its time, too. */
export function repeatedRun(run: Run, change: (config: Config) => void): Run {
  const { version, nowMicros, actionsDone } = run;
  const config = clone(ConfigSchema, run.config!);
  change(config);
  const actions = run.actions.map((action) => ({ ...action, byTime: true }));
  return create(RunSchema, { version, config, actions, actionsDone, nowMicros, byTime: true });
}
