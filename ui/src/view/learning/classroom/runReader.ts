/** Reads the run that a teacher shows, on a student's page. It arrives as a link, and each further action as a link of its own. */
import type { Run } from "../../../pb/sessionpb/v1/run_pb";
import { decodeShareLink } from "../../../source/runs/shareLink";

export class RunReader {
  #links: readonly string[] = [];
  #run: Run | null = null;

  /** Decodes only the links that are new since the last call. Returns null if the first one has no run. */
  async read(links: readonly string[]): Promise<Run | null> {
    const known = this.#run && this.#links.every((link, i) => link === links[i]) ? [this.#run] : [];
    const [run, ...more] = [...known, ...(await Promise.all(links.slice(known.length * this.#links.length).map(decodeShareLink)))];
    this.#links = links;
    this.#run = run && { ...run, actions: run.actions.concat(...more.map((added) => added?.actions ?? [])) };
    return this.#run && { ...this.#run };
  }
}
