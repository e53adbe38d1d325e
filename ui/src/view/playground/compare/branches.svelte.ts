/** The branches of the run as the user knows them: with names, and without deleted ones. */
import { t } from "../../../i18n";
import { shorten } from "../../../model/state/bytes";
import { formatCommand, storeName } from "../../../model/words/describe";
import type { LoggedEvent } from "../../../model/eventLog/loggedEvent";
import { eventSentence } from "../../../model/words/describe/events";
import type { Run } from "../../../pb/sessionpb/v1/run_pb";
import type { Branch } from "../../../pb/sessionpb/v1/session_pb";
import type { KnownRun } from "../../../source/simulation/knownRun";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";
import { Reading } from "./reading";

const searchedEvents = 1000;
const nameLengthMax = 60;

export interface ListedBranch {
  readonly id: number;
  readonly name: string;
  /** How many branches it descends from. */
  readonly depth: number;
  readonly forkMicros: number;
  readonly isCurrent: boolean;
}

/** In the order of a tree: each branch is followed by those that began in it. */
export function listBranches(): readonly ListedBranch[] {
  const run = runs.simulation?.known?.run;
  const current = onScreen.status?.branchId ?? 0;
  const { shownBranches } = runs;
  const listed: ListedBranch[] = [];
  const add = (parentId: number, depth: number) => {
    for (const branch of onScreen.branches.filter((b) => b.parentId === parentId && b.id !== parentId)) {
      const { id, forkMicros } = branch;
      const label = run?.labels.get(id);
      const isShown = shownBranches.includes(branch);
      if (isShown) {
        listed.push({
          id,
          get name() {
            return label?.name || defaultName(run, branch);
          },
          depth,
          forkMicros: Number(forkMicros),
          isCurrent: id === current,
        });
      }
      add(id, depth + (isShown ? 1 : 0));
    }
  };
  add(0, 0);
  return listed;
}

/** The list is made anew for every frame, so an event is only searched again if there are other events to search. */
const firstEvents = new WeakMap<Run, { readonly searched: string; readonly event: LoggedEvent | undefined }>();

/** The first event that matters and is not in the branch that it began in. */
function defaultName(run: KnownRun | undefined, branch: Branch): string {
  const [id, forkSeq] = [branch.id, Number(branch.forkSeq)];
  if (forkSeq === 0) return t("The first run");
  const log = run?.branch(id)?.log;
  const searched = `${id} ${forkSeq} ${Math.min(log?.lastSeq ?? 0, forkSeq + searchedEvents)}`;
  let known = firstEvents.get(branch.run!);
  if (known?.searched !== searched) {
    known = { searched, event: log?.has(forkSeq) ? new Reading(log, forkSeq).next(searchedEvents) : undefined };
    firstEvents.set(branch.run!, known);
  }
  return known.event ? describeBriefly(known.event) : t("Branch {id}", { id });
}

/** "S1 crashes", without "1 unsynced batch is lost". A command is named as it was typed. */
function describeBriefly(event: LoggedEvent): string {
  const store = storeName(event.storeId);
  const { operation } = event.context;
  switch (event.kind) {
    case "storeCrashed":
      return t("{store} crashes", { store });
    case "storePaused":
      return t("{store} is paused", { store });
    case "storeStarted":
      return t("{store} restarts", { store });
    case "operationStarted":
      return operation?.workloadClient === 0 ? shorten(formatCommand(operation), nameLengthMax) : eventSentence(event);
    default:
      return shorten(eventSentence(event), nameLengthMax);
  }
}
