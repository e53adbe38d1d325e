/** A run's revision of the simulation decides what happens in it. The core plays only one, and migrates the runs of all others. */
import { equals } from "@bufbuild/protobuf";
import { ConfigSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import type { Hello } from "../../pb/sessionpb/v1/session_pb";

/** The revision that the core plays. */
export function latestRevision(hello: Hello | null): number {
  return hello?.configDefault?.revision ?? 0;
}

export function needsMigration({ config }: Run, hello: Hello | null): boolean {
  return config?.revision !== latestRevision(hello);
}

/** Reports whether a run is the one that the playground starts by itself, in whatever revision. */
export function isUntouched({ actions, config }: Run, hello: Hello): boolean {
  if (actions.length > 0 || !config) return false;
  return equals(ConfigSchema, { ...config, revision: latestRevision(hello) }, hello.configDefault!);
}
