/** The runs that show what each planted bug breaks. `make finds` has searched for them. */
import { fromJsonString } from "@bufbuild/protobuf";
import { bugSlug } from "../../model/words/describe/plantedBugs";
import { FindSchema, type Find } from "../../pb/findpb/v1/find_pb";
import type { Bug } from "../../pb/sessionpb/v1/fault_pb";

/** Rejects if it cannot be loaded. */
export async function loadStoredFind(bug: Bug, signal: AbortSignal): Promise<Find> {
  const response = await fetch(`finds/${bugSlug(bug)}.json`, { signal });
  if (!response.ok) throw new Error(`status ${response.status}`);
  return fromJsonString(FindSchema, await response.text());
}
