/**
 * Lists of branches on their way to the core, from it, and into storage. A long session has many actions, so each of them is sent, decoded,
 * compared and encoded only once. docs/protocol.md says what a list leaves out.
 */
import { equals, toBinary } from "@bufbuild/protobuf";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { ActionSchema, ConfigSchema, RunSchema, type Action, type Run } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema, type Branch, type BranchList, type Frame } from "../../pb/sessionpb/v1/session_pb";

/** For an action, another object that was found to be the same. Actions never change. */
const twins = new WeakMap<Action, Action>();

function isSame(a: Action, b: Action): boolean {
  if (a === b || twins.get(a) === b) return true;
  if (!equals(ActionSchema, a, b)) return false;
  twins.set(a, b);
  return true;
}

/** How many actions two lists have in common at their start. */
export function sharedActions(a: readonly Action[], b: readonly Action[]): number {
  const end = Math.min(a.length, b.length);
  let shared = 0;
  while (shared < end && isSame(a[shared], b[shared])) shared++;
  return shared;
}

/** Reports whether a run has begun like another one, and has more actions or the same. */
export function continues(run: Run, before: Run): boolean {
  const isSameStart = run.version === before.version && equals(ConfigSchema, run.config!, before.config!);
  return isSameStart && sharedActions(before.actions, run.actions) === before.actions.length;
}

/** Reports whether two runs have the same version, configuration and actions. Their positions may differ. */
export function isSameRun(a: Run, b: Run): boolean {
  return a.actions.length === b.actions.length && continues(a, b);
}

/** The last step that is certain to be the same in two runs, with the actions that follow it; -1 if there is none. */
export function lastSharedStep(a: Run, b: Run): number {
  if (a === b) return Infinity;
  if (a.version !== b.version || !equals(ConfigSchema, a.config!, b.config!)) return -1;
  const shared = sharedActions(a.actions, b.actions);
  const firstOwn = [a, b].flatMap(({ actions }) => actions.at(shared) ?? []);
  return Math.min(...firstOwn.map(({ byTime, afterStep }) => (byTime ? -1 : Number(afterStep) - 1)));
}

/** With their length in front. */
const encodedActions = new WeakMap<Action, Uint8Array>();

function encodeAction(action: Action): Uint8Array {
  let data = encodedActions.get(action);
  if (!data) encodedActions.set(action, (data = new BinaryWriter().bytes(toBinary(ActionSchema, action)).finish()));
  return data;
}

/** The same bytes as toBinary, without encoding it again. */
export const actionBytes = (action: Action): Uint8Array => new BinaryReader(encodeAction(action)).bytes();

/** The same bytes as toBinary, for runs without a position. Unknown fields are written as they are, so the actions are passed as such. */
export function encodeBranchList(list: BranchList): Uint8Array {
  const no = RunSchema.field.actions.number;
  const branches = list.branches.map((branch) => {
    const $unknown = branch.run!.actions.map((action) => ({ no, wireType: WireType.LengthDelimited, data: encodeAction(action) }));
    return { ...branch, run: { ...branch.run!, actions: [], $unknown } };
  });
  return toBinary(BranchListSchema, { ...list, branches });
}

/** Follows the lists that the page and one core exchange. It has to see every frame. */
export class BranchLists {
  /** The list that the core refers to. */
  #previous: readonly Branch[] = [];
  /** The lists that the core has not accepted yet, by command. */
  readonly #offered = new Map<bigint, readonly Branch[]>();

  /** The actions of a branch as the core has them. */
  actionsOf(branchId: number): readonly Action[] {
    return this.#previous[branchId - 1]?.run?.actions ?? [];
  }

  /** Returns what a set_branches command has to say of a list. done: the actions that the core has carried out when it gets the command. */
  offer(commandId: bigint, list: BranchList, done: readonly Action[]): BranchList {
    this.#offered.set(commandId, list.branches);
    const branches = list.branches.map((branch) => {
      const run = branch.run!;
      const known = sharedActions(done, run.actions);
      const ofParent = sharedActions(run.actions, list.branches[branch.parentId - 1]?.run!.actions ?? []);
      const omitted = known >= ofParent ? { actionsKnown: known } : { actionsOfParent: ofParent };
      return { ...branch, ...omitted, run: { ...run, actions: run.actions.slice(Math.max(known, ofParent)) } };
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
      const { id, parentId, run, actionsKnown, actionsOfParent } = branch;
      const begin = actionsOfParent > 0 ? branchList.branches[parentId - 1].run?.actions : this.actionsOf(id);
      if (run) run.actions = (begin ?? []).slice(0, actionsKnown + actionsOfParent).concat(run.actions);
      else branch.run = this.#previous[id - 1]?.run;
      branch.actionsKnown = branch.actionsOfParent = 0;
    }
    this.#previous = branchList.branches;
  }
}
