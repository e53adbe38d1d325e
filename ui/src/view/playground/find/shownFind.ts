/** Puts a find on the stage, and says where Step and Play stop in it. */
import { untrack } from "svelte";
import { t, type Wording } from "../../../i18n";
import { lineWithNames } from "../../../model/find/commandWords";
import type { Question } from "../../../model/find/questions";
import { sentenceFromCore } from "../../../model/words/describe/names";
import { joinSentences } from "../../../model/words/format";
import type { Find } from "../../../pb/findpb/v1/find_pb";
import type { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import type { Run } from "../../../pb/sessionpb/v1/run_pb";
import type { Branch } from "../../../pb/sessionpb/v1/session_pb";
import { newBranchFor, passesThrough, runAtStart } from "../../../source/find/foundBranch";
import type { Branches } from "../../../source/simulation/wholeRun";
import type { Goal } from "../../session/activity";
import { contributions } from "../../session/contributions.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { stepping } from "../../session/stepping.svelte";

/** What is asked. */
export interface Asked {
  readonly title: Wording;
  /** As it was typed; "" for a stored find. */
  readonly text: string;
  /** As the simulation reads it. */
  readonly condition: string;
  /** It stands where the search begins. Undefined for a stored find. */
  readonly start?: Run;
  readonly question?: Question;
  /** The planted bug or the changed rule that is to be shown. */
  readonly bug?: Bug;
}

/** "" if the page can search now, and show what it finds. */
export function whyNoSearch(): string {
  if (!contributions.offersSearch) return t("A search is possible only in the playground.");
  if (contributions.of("compared")) return t("A search needs a single run. End the comparison first.");
  return contributions.of("holds")?.() ?? "";
}

const isCurrent = ({ id }: Branch): boolean => id === onScreen.status?.branchId;

/** Undefined unless the current branch has the find, whatever it has afterwards. */
export function goalOf(find: Find, asked: Asked): Goal | undefined {
  const branch = onScreen.branches.find(isCurrent);
  if (!branch || !passesThrough(branch, find.run!)) return undefined;
  // Of commands at one time, a picture can only show the result.
  const stops = find.commands.filter(({ micros }, at) => micros !== find.commands[at + 1]?.micros);
  return {
    seq: Number(find.seq),
    micros: Number(find.run!.nowMicros),
    sentence: () => describeEnd(find, asked),
    stops: stops.map(({ seq, line }) => ({
      seq: Number(seq),
      sentence: () => t("The command is: {line}.", { line: lineWithNames(line, onScreen.cluster) }),
    })),
  };
}

function describeEnd({ violation, wrongAnswer }: Find, { text, question }: Asked): string {
  if (wrongAnswer) return t("That answer is wrong: the history is no longer linearizable.");
  if (violation && (text === "" || /^a check fails$/i.test(text))) return sentenceFromCore(violation.message);
  return question ? t("So yes, it can happen.") : t("Now this is true: {condition}.", { condition: text });
}

/** For an effect. Step and Play stop at an event, but a condition such as "… for 10 s" becomes true some time after that. */
export function waitForGoal(goal: Goal | undefined): void {
  const isResting = !onScreen.playing && !stepping.isMoving;
  if (!goal || !isResting || onScreen.seq !== goal.seq || onScreen.nowMicros >= goal.micros) return;
  untrack(() => void playback.seekInstant(goal.seq, goal.micros));
}

export async function openFind(find: Find, asked: Asked): Promise<void> {
  const { signal } = onScreen;
  await playback.paused();
  if (signal.aborted) return;
  const start = runAtStart(find);
  const shown = runs.shownBranches.toSorted((a, b) => Number(isCurrent(b)) - Number(isCurrent(a)));
  // A find that only waits, or one that has been on the stage before, needs no further branch.
  const known = shown.find((branch) => branch.headSeq >= find.startSeq && passesThrough(branch, find.run!));
  const branches = known ? undefined : withNewBranch(find, shown, asked);
  if (known) {
    if (!isCurrent(known)) await playback.switchBranch(known.id);
    await playback.seekInstant(Number(find.startSeq), Number(find.startMicros));
  } else if (branches) {
    await runs.addBranch(start, branches, asked.question === undefined && asked.start !== undefined);
  } else {
    const isAtStart = (): boolean => BigInt(onScreen.seq) === find.startSeq && contributions.of("goal")?.seq === Number(find.seq);
    const sentence = (): string =>
      isAtStart() ? joinSentences([t("The find is a new run."), t("Press Step to follow it.")]) : t("You have opened a find as a new run.");
    await runs.open(start, { sentence, about: { origin: asked.title() } });
  }
  if (signal.aborted) return;
  if (branches && goalOf(find, asked)) {
    const sentence = (): string => joinSentences([t("The find is a new branch."), t("Press Step to follow it.")]);
    notices.show({ tone: "info", sentence, isPassing: true });
  }
  panels.logs = "open";
  panels.select("find");
  // On a phone, the panel has covered the stage.
  panels.sheet = null;
}

/** Undefined if the find does not belong to the run on the stage. */
function withNewBranch(find: Find, candidates: readonly Branch[], { text, question, title }: Asked): Branches | undefined {
  const known = runs.simulation?.known?.run;
  if (!known) return undefined;
  const id = known.branches.length + 1;
  const list = known.branchList(id);
  // The list knows better how far each branch has got.
  const withHeads = candidates.map((branch) => list.branches[branch.id - 1]);
  const branch = newBranchFor(find, withHeads, id);
  if (!branch) return undefined;
  const name = question || text === "" ? title() : `find ${text}`;
  return {
    list: { ...list, branches: [...list.branches, branch] },
    labels: new Map(known.labels).set(id, { name }),
  };
}
