/** A run's revision of the simulation decides what happens in it. Only the core knows which one is the latest. */
import { equals } from "@bufbuild/protobuf";
import { t } from "../../i18n";
import { ConfigSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import type { Hello } from "../../pb/sessionpb/v1/session_pb";

/** That of version 0.2, and of every run that names none. */
export const revision02 = 0;
/** That of version 0.3, the first that can start with given logs. */
export const revision03 = 1;

/** The version that has introduced each released revision. The index is the revision. */
export const releasedVersions: readonly string[] = ["0.2", "0.3"];

export function latestRevision(hello: Hello | null): number {
  return hello?.configDefault?.revision ?? revision02;
}

/** Why the core cannot play a revision, in the words of sim.ValidateRevision; "" if it can. */
export function revisionRefusal(revision: number, hello: Hello | null): string {
  const latest = latestRevision(hello);
  if (revision <= latest) return "";
  return t("Revision {revision} of the simulation needs a newer raftplay: this one has the revisions up to {latest}.", {
    revision,
    latest,
  });
}

/** Reports whether a version is older than 0.2, so that no revision repeats its runs exactly. */
export function predatesRevisions(version: string): boolean {
  return /^0\.[01](\.|$)/.test(version);
}

/** Reports whether a run is the one that the playground starts by itself, in whatever revision. */
export function isUntouched({ actions, config }: Run, hello: Hello): boolean {
  if (actions.length > 0 || !config) return false;
  return equals(ConfigSchema, { ...config, revision: latestRevision(hello) }, hello.configDefault!);
}
