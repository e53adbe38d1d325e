/** Lists of branches on their way to and from the core, without the actions that the other side has; see docs/protocol.md. */
import { equals } from "@bufbuild/protobuf";
import { ActionSchema, type Action } from "../../pb/sessionpb/v1/run_pb";
import type { Branch, BranchList, Frame } from "../../pb/sessionpb/v1/session_pb";

/** How many actions two lists have in common at their start. Usually they are the same objects, which takes no time to see. */
export function sharedActions(a: readonly Action[], b: readonly Action[]): number {
  const end = Math.min(a.length, b.length);
  let shared = 0;
  while (shared < end && (a[shared] === b[shared] || equals(ActionSchema, a[shared], b[shared]))) shared++;
  return shared;
}

/** Follows the lists that the page and one core exchange. It has to see every frame. */
export class BranchLists {
  /** The list that the core refers to. */
  #previous: readonly Branch[] = [];
  /** The lists that the core has not accepted yet, by command. */
  readonly #offered = new Map<bigint, readonly Branch[]>();

  /** Returns what a set_branches command says about a list. */
  offer(commandId: bigint, list: BranchList): BranchList {
    this.#offered.set(commandId, list.branches);
    const branches = list.branches.map((branch) => {
      const run = branch.run!;
      const actionsOfParent = sharedActions(list.branches[branch.parentId - 1]?.run!.actions ?? [], run.actions);
      return { ...branch, actionsOfParent, run: { ...run, actions: run.actions.slice(actionsOfParent) } };
    });
    return { ...list, branches };
  }

  /** Puts into a frame's list what the core has left out. */
  complete({ replies, branchList }: Frame): void {
    for (const { commandId, failure } of replies) {
      if (!failure) this.#previous = this.#offered.get(commandId) ?? this.#previous;
      this.#offered.delete(commandId);
    }
    if (!branchList) return;
    for (const branch of branchList.branches) {
      const { run, actionsKnown, actionsOfParent } = branch;
      const before = this.#previous[branch.id - 1]?.run;
      const begin = actionsOfParent > 0 ? branchList.branches[branch.parentId - 1].run : before;
      if (run) run.actions = (begin?.actions ?? []).slice(0, actionsKnown + actionsOfParent).concat(run.actions);
      else branch.run = before;
      branch.actionsKnown = branch.actionsOfParent = 0;
    }
    this.#previous = branchList.branches;
  }
}
