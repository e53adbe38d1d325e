/** What the last step has changed at a store. */
import { t, tc } from "../../../i18n";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { Effect, EffectOf, Reaction, Refusal } from "../../eventLog/reaction";
import { shortStoreName } from "../describe/names";
import { numberEntries, termChip, type Line, type Wordings } from "./label";
import { describeReason } from "./messageLabels";

type Kind = Effect["kind"];

/** Effects that go without saying beside another. */
const impliedBy: Partial<Record<Kind, readonly Kind[]>> = {
  writes: ["stores"],
  "counts vote": ["wins", "stands"],
  "no vote": ["gives up", "steps down"],
  hears: ["commits", "steps down"],
  "is followed": ["answers"],
  "gives up": ["follows", "votes"],
};

/** Where there is room for only some effects, these come first. All others follow in the order in which they have happened. */
const mostTelling: readonly Kind[] = [
  "wins",
  "steps down",
  "votes",
  "refuses",
  "restores",
  "drops",
  "stores",
  "writes",
  "commits",
  "changes members",
  "answers",
];
/** A store reports a commit before the write that brings the entries, but a reader expects it afterwards. */
const outcomes: readonly Kind[] = ["commits", "applies", "compacts", "changes members", "answers"];
const effectsMax = 3;

/** Empty if no effect is known. */
export function labelEffects(reaction: Reaction): Wordings {
  const kinds = reaction.effects.map(({ kind }) => kind);
  const isSaid = ({ kind }: Effect, at: number): boolean =>
    kinds.lastIndexOf(kind) === at &&
    !impliedBy[kind]?.some((other) => kinds.includes(other)) &&
    (kind !== "resets timer" || kinds.length === 1);
  const said = reaction.effects.filter(isSaid).sort((a, b) => Number(outcomes.includes(a.kind)) - Number(outcomes.includes(b.kind)));
  const rank = ({ kind }: Effect): number => (mostTelling.includes(kind) ? mostTelling.indexOf(kind) : mostTelling.length);
  const ranked = said.toSorted((a, b) => rank(a) - rank(b)).slice(0, effectsMax);
  const labels = ranked.map((_, leftOut) => {
    const kept = ranked.slice(0, ranked.length - leftOut);
    return said.filter((effect) => kept.includes(effect)).flatMap((effect) => linesOf(effect, reaction));
  });
  const shortest = labels.at(-1) ?? [];
  return shortest.length > 1 ? [...labels, shortest.slice(0, 1)] : labels;
}

function linesOf(effect: Effect, reaction: Reaction): readonly Line[] {
  if ("refusal" in effect)
    return effect.kind === "refuses" ? refusalLines(effect.refusal) : [[t("ignores it")], [describeReason(effect.refusal)]];
  if (effect.kind === "hears") return confirmationLines(effect, reaction);
  return [[describeEffect(effect, reaction)]];
}

function refusalLines(refusal: Refusal): readonly Line[] {
  const { request, reason } = refusal;
  const refuses = [tc("a store", "refuses")];
  if (reason.rule === "up-to-date" && !reason.logs?.paperAccepts) return [refuses, [t("its own log is newer")]];
  if (reason.rule !== "previous-entry") return [refuses, [describeReason(refusal)]];
  const { index, logTerm, from } = request;
  const leaders = [t("{store} has", { store: shortStoreName(from) }), termChip({ index, term: logTerm })];
  const store = shortStoreName(request.to);
  if (reason.ownTerm === undefined) return [refuses, leaders, [t("{store} has no {entry}", { store, entry: numberEntries(index) })]];
  return [refuses, leaders, [t("{store} has", { store }), termChip({ index, term: reason.ownTerm })]];
}

function confirmationLines({ use, index }: EffectOf<"hears">, { message }: Reaction): readonly Line[] {
  const values = { store: shortStoreName(message!.from), entry: numberEntries(index) };
  const learns = [t("sees that {store} has {entry}", values)];
  switch (use) {
    case "counts":
      return [[t("counts {store} for {entry}", values)]];
    case "late":
      return [learns, [t("already committed")]];
    case "learner":
      return [learns, [t("a learner does not count")]];
    case "known":
      return [[t("knew that already")]];
    case "ignored":
      return [[t("does not count it")]];
  }
}

function describeEffect(effect: Exclude<Effect, { refusal: Refusal } | { kind: "hears" }>, { message }: Reaction): string {
  const sender = { store: message ? shortStoreName(message.from) : "" };
  const entries = "last" in effect ? numberEntries(effect.first, effect.last) : "";
  switch (effect.kind) {
    case "crashes":
      return tc("a store", "crashes");
    case "starts":
      return tc("a store", "starts");
    case "pauses":
      return tc("a store", "pauses");
    case "resumes":
      return tc("a store", "resumes");
    case "links cut":
      return t("links are cut");
    case "links repaired":
      return t("links are repaired");
    case "times out":
      return t("times out");
    case "asks":
      return t("asks for pre-votes");
    case "stands":
      return t("starts term {term}", { term: effect.term });
    case "wins":
      return t("wins term {term}", { term: effect.term });
    case "enters":
      return t("enters term {term}", { term: effect.term });
    case "gives up":
      return t("gives up");
    case "steps down":
      return t("steps down");
    case "votes":
      return t("votes for {store}", { store: shortStoreName(effect.storeId) });
    case "follows":
      return t("follows {store}", { store: shortStoreName(effect.storeId) });
    case "would vote":
      return t("would vote for {store}", sender);
    case "counts vote":
      return message?.type === MessageType.VOTE_RESPONSE ? t("counts {store}’s vote", sender) : t("counts {store}’s pre-vote", sender);
    case "late vote":
      return t("no longer needs it");
    case "no vote":
      return t("gains no vote");
    case "resets timer":
      return t("resets its timer");
    case "confirms read":
      return t("confirms that {store} leads", sender);
    case "is followed":
      return t("sees that {store} still follows", sender);
    case "answers":
      return t("answers the client");
    case "drops":
      return t("drops its old {entries}", { entries });
    case "writes":
      return t("adds {entries} to its log", { entries });
    case "stores":
      return t("stores {entries} on disk", { entries });
    case "commits":
      return t("commits {entries}", { entries });
    case "applies":
      return t("applies {entries}", { entries });
    case "goes back":
      return t("retries from {entry}", { entry: numberEntries(effect.index) });
    case "restores":
      return t("installs the snapshot");
    case "compacts":
      return t("compacts up to {entry}", { entry: numberEntries(effect.index) });
    case "sends snapshot":
      return t("sends a snapshot");
    case "changes members":
      return t("changes the members");
  }
}
