/** Fetches the openings that the build has recorded; see recordOpenings.ts. */
import { coreDownload } from "./coreDownload";
import { decodeOpening, Opening } from "./opening";
import { StandIn } from "./standIn";
import type { CreateStandIn } from "./workerMessages";

const urls = import.meta.glob<string>("./*.opening", { base: "../../../build/openings", query: "?url", import: "default", eager: true });

/** Begins to load a lesson's opening, and returns what Simulation.start needs to use it; undefined if there is none, or no need for it. */
export function loadOpening(lesson: string): CreateStandIn | undefined {
  const url = urls[`./${lesson}.opening`];
  if (!url || coreDownload.state.phase === "done") return undefined;
  // Without it, the lesson waits for the core.
  const opening = fetch(url)
    .then(async (response) => new Opening(decodeOpening(new Uint8Array(await response.arrayBuffer()))))
    .catch(() => null);
  return (worker) => new StandIn(worker, opening);
}
