/** What "Why?" says of real stores, in a replay or from a sample of their events, and what must have happened for it to be true. */
import type { LoggedEvent } from "../../../src/model/eventLog/eventLog";
import { bodyOf } from "../../../src/model/words/why/past";
import { Role } from "../../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../src/pb/sessionpb/v1/fault_pb";
import { parseStores, sameStores, wrong, type Form } from "../forms";
import type { RunTruth, TrueRole } from "./runTruth";

export interface SampleContext {
  readonly truth: RunTruth;
  /** The event that the sentence is about. */
  readonly event: LoggedEvent;
}

/** The true changes of a role that an event may stand for. A store may be a pre-candidate many times in one term. */
export function trueRolesOf({ truth, event }: SampleContext): readonly TrueRole[] {
  const shown = bodyOf(event, "roleChanged");
  const isSame = ({ storeId, regionId, change }: TrueRole): boolean =>
    storeId === event.storeId &&
    regionId === event.regionId &&
    change.role === shown?.role &&
    change.roleBefore === shown.roleBefore &&
    change.term === shown.term;
  return truth.roles.filter(isSame);
}

const triggeredBy =
  (...triggers: string[]) =>
  (_: readonly string[], c: SampleContext): string | null => {
    const actual = trueRolesOf(c).map(({ trigger }) => trigger);
    return wrong(
      actual.some((trigger) => triggers.includes(trigger)),
      `it was handling ${actual.join() || "something else"}`,
    );
  };

function checkVoters([, voters]: readonly string[], c: SampleContext): string | null {
  const results = trueRolesOf(c).map((role) => sameStores(voters, role.voters, "they were"));
  return results.includes(null) ? null : (results[0] ?? "that has not happened");
}

const hasHappened = (_: readonly string[], c: SampleContext): string | null => wrong(trueRolesOf(c).length > 0, "that has not happened");

function checkLeader([, leader]: readonly string[], c: SampleContext): string | null {
  return wrong(
    c.truth.became(Role.LEADER, parseStores(leader)[0], c.event.regionId, [-Infinity, Infinity]).length > 0,
    "that store has never led",
  );
}

function checkRefusal(_: readonly string[], { truth, event: { message: shown } }: SampleContext): string | null {
  const isSame = truth.ballots.some(
    (m) => m.reject && m.type === shown?.type && Number(m.fromStore) === shown.from && Number(m.toStore) === shown.to,
  );
  return wrong(isSame, "it has not refused");
}

const handedOver = triggeredBy(MessageType[MessageType.TIMEOUT_NOW]);
const timedOut = triggeredBy("timer");

function checkSplit(_: readonly string[], { truth, event }: SampleContext): string | null {
  const isOfIt = truth.facts.some(
    ({ storeId, event: { body } }) =>
      storeId === event.storeId && body.case === "peerCreated" && Number(body.value.peer?.region?.id) === event.regionId,
  );
  return wrong(isOfIt, "it has not split that region");
}

export const sampleForms: readonly Form<SampleContext>[] = [
  { form: "{store} has the votes of {stores}, a majority of the {n} voters, and becomes leader of term {n}.", check: checkVoters },
  {
    form: "{store} has the votes of {stores}, a majority of both the old and the new voters, and becomes leader of term {n}.",
    check: checkVoters,
  },
  { form: "{store} has the votes of {stores} and becomes leader of term {n}.", check: checkVoters },
  { form: "{store} is the only voter and becomes leader of term {n}.", check: (_, c) => checkVoters(["", `S${c.event.storeId}`], c) },
  { form: "{store} has the pre-votes of {stores} and asks for votes in term {n}.", check: checkVoters },
  { form: "{store} hands its leadership over to {store}, which {…} at once.", check: handedOver },
  { form: "{store} led region {n} when region {n} was split from it, and {…} at once.", check: checkSplit },
  {
    form: "{store} has heard nothing from its leader, {store}. Its election timer fires, and it {…}.",
    check: (args, c) => checkLeader(args, c) ?? timedOut(args, c),
  },
  { form: "{store} knows no leader. Its election timer fires, and it {…}.", check: timedOut },
  {
    form: "{store} has had no answer from a majority of the voters for an election timeout and steps down as leader of term {n}.",
    check: timedOut,
  },
  { form: "{store} receives {store}'s {…} of term {n} and steps down as leader of term {n}.", check: hasHappened },
  { form: "{store} learns of term {n} and steps down as leader of term {n}.", check: hasHappened },
  { form: "{store} is no longer a voter of region {n} and steps down as leader of term {n}.", check: hasHappened },
  { form: "{store} steps down as leader of term {n}.", check: hasHappened },
  { form: "{store} refuses its {…} to S{…}.", check: checkRefusal },
  { form: "{store} is removed from region {n}.", check: (_, c) => wrong(c.event.kind === "peerDestroyed", "it is not") },
];
