/** Divides a transcript into the steps of a lesson, and chooses the sentences that each one tells. */
import { t } from "../../i18n";
import type { LoggedEvent } from "../../model/eventLog/eventLog";
import { shorten } from "../../model/state/bytes";
import { findPeerOn } from "../../model/state/regions";
import type { Cluster } from "../../model/state/state";
import { joinSentences } from "../../model/words/format";
import type { Moment } from "../../model/words/moments/moments";
import { inRegion } from "../../model/words/moments/situation";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import type { Command } from "./actionLines";
import { firstRegionId, guessConditions, type Stop } from "./stops";
import type { Transcript } from "./transcript";

/** A longer lesson has several commands, or more of what they cause, in one step. */
export const stepsMax = 40;
/** A step tells this many moments at most. Some captions have two sentences. */
const momentsMax = 2;
const sentencesMax = 3;
/** A time that stands for a moment ends at most this long after it. */
const leewayMicros = 100_000;
const quotedLengthMax = 60;

/** How much a moment matters. */
const weights = {
  /** It is told only if nothing else happens. */
  routine: -1,
  detail: 0,
  timeout: 1,
  vote: 2,
  commit: 3,
  copy: 4,
  campaign: 5,
  change: 6,
  answer: 7,
  command: 8,
  election: 9,
  violation: 10,
} as const;
/** A script waits for a moment of this weight. */
const keyWeightMin = weights.commit;

/** A moment, as a step tells it. */
export interface Happening {
  readonly moment: Moment;
  readonly weight: number;
  readonly stop: Stop;
  /** It happens at the instant of a command, so its caption tells that command. */
  readonly isImmediate?: boolean;
}

/** Perhaps a command, and then what happens up to an outcome or the next command. */
export interface Passage {
  readonly command?: Command;
  readonly happenings: Happening[];
  /** The next command or the end, if that follows it. */
  until?: Stop;
}

function weighEvent({ event: { body }, storeId }: LoggedEvent, end: Cluster): number {
  switch (body.case) {
    case "violation":
      return weights.violation;
    case "roleChanged":
      if (body.value.role === Role.LEADER) return weights.election;
      if (body.value.roleBefore === Role.LEADER) return weights.change;
      if (body.value.role === Role.CANDIDATE) return weights.campaign;
      return body.value.role === Role.FOLLOWER ? weights.vote : weights.timeout;
    case "operationEnded":
      return weights.answer;
    case "storeCrashed":
    case "storeStopped":
    case "snapshotRestored":
    case "regionChanged":
      return weights.change;
    case "synced":
      return weights.copy;
    case "applied":
    case "committed": {
      const leads = findPeerOn(end, storeId, firstRegionId)?.role === Role.LEADER;
      return leads ? weights.commit : weights.routine;
    }
    default:
      return weights.detail;
  }
}

/**
 * Ends a moment at the weightiest event of its last step. A script that stops there does not show
 * the rest of that step, so the text must not tell it.
 */
function trim(moment: Moment): Moment {
  const events = moment.events.toSorted((a, b) => b.seq - a.seq);
  const inLastStep = events.filter(({ step }) => step === events[0].step);
  const key = heaviest(inLastStep.toReversed(), (event) => weighEvent(event, moment.end))!;
  return key === events[0] ? moment : moment.copyThrough(key.seq);
}

/** The heaviest item. Of several with the same weight, it is the last. */
function heaviest<Item>(items: readonly Item[], weigh: (item: Item) => number): Item | undefined {
  return items.toSorted((a, b) => weigh(a) - weigh(b)).at(-1);
}

/** The event by which all that a moment says has happened. */
function lastToldEvent({ events }: Moment, transcript: Transcript): LoggedEvent {
  const last = heaviest(events, ({ seq }) => seq)!;
  const { body } = last.event;
  const isOnlyCommit = events.length === 1 && body.case === "applied";
  const commit = isOnlyCommit && transcript.findCommit(last.storeId, body.value.index);
  // A store may commit the same index again after a crash.
  return commit && commit.seq < last.seq ? commit : last;
}

/** nextMicros: when the next moment begins, or the next command is given. */
function toHappening(moment: Moment, transcript: Transcript, nextMicros: number): Happening {
  const weight = Math.max(...moment.events.map((event) => weighEvent(event, moment.end)));
  const last = lastToldEvent(moment, transcript);
  const { seq, timeMicros: micros } = last;
  const max = Math.min(nextMicros, micros + leewayMicros);
  const times = max > micros ? { min: micros + 1, max } : undefined;
  const conditions = guessConditions(last, moment.end);
  return { moment, weight, stop: { seq, seqMin: seq, micros, conditions, times } };
}

export const beginMicros = (moment: Moment): number => moment.copyThrough(moment.firstSeq).end.timeMicros;

/** The passages of a whole transcript, in order. */
export function findPassages(transcript: Transcript): Passage[] {
  return transcript.episodes.flatMap(({ command, beginMicros: commandMicros, moments, end }) => {
    const happenings = moments.map((moment, at) => {
      const following = moments.at(at + 1);
      const nextMicros = following ? beginMicros(following) : end.micros;
      const isImmediate = command && moment.end.timeMicros === commandMicros;
      if (!isImmediate) return toHappening(trim(moment), transcript, nextMicros);
      const happening = toHappening(moment, transcript, nextMicros);
      return { ...happening, weight: Math.max(happening.weight, weights.command), isImmediate };
    });
    const passages = divide(command, happenings);
    passages.at(-1)!.until = end;
    return passages;
  });
}

/** A passage has one outcome: an answer, an election or a violation. The last one also has all that follows its outcome. */
function divide(command: Command | undefined, happenings: readonly Happening[]): Passage[] {
  const ends = happenings.filter(({ weight, isImmediate }) => weight >= weights.answer && !isImmediate);
  const cuts = new Set(ends.slice(0, -1));
  const passages: Passage[] = [{ command, happenings: [] }];
  for (const happening of happenings) {
    passages.at(-1)!.happenings.push(happening);
    if (cuts.has(happening)) passages.push({ happenings: [] });
  }
  return passages;
}

/** The weightiest of some happenings, if it is worth a wait of its own. */
export function keyHappening(happenings: readonly Happening[]): Happening | undefined {
  const keys = happenings.filter(({ weight, isImmediate }) => weight >= keyWeightMin && !isImmediate);
  return heaviest(keys, ({ weight }) => weight);
}

/** The passages of each step. There are at most countMax steps. */
export function groupIntoSteps(passages: readonly Passage[], countMax: number): Passage[][] {
  const beginnings = passages.flatMap((passage, at) => {
    const before = passages[at - 1];
    if (!before) return [];
    return { passage, weight: passage.command ? Infinity : before.happenings.at(-1)!.weight };
  });
  const kept = new Set<Passage>();
  for (const weight of [...new Set(beginnings.map(({ weight }) => weight))].sort((a, b) => b - a)) {
    const equals = beginnings.filter((beginning) => beginning.weight === weight);
    for (const { passage } of pickEvenly(equals, countMax - 1 - kept.size)) kept.add(passage);
  }
  const steps: Passage[][] = [];
  for (const passage of passages) {
    if (steps.length === 0 || kept.has(passage)) steps.push([]);
    steps.at(-1)!.push(passage);
  }
  return steps;
}

function pickEvenly<Item>(items: readonly Item[], count: number): readonly Item[] {
  if (items.length <= count) return items;
  return Array.from({ length: count }, (_, at) => items[Math.floor(((at + 0.5) * items.length) / count)]);
}

/** One topic of a caption can have two sentences. */
const countSentences = (text: string): number => text.split(/[.?!] (?=\p{Lu})|[。？！](?!$)/u).length;

/** Something that a step may say. */
interface Statement {
  readonly weight: number;
  readonly happening?: Happening;
  /** Returns "" if it needs more sentences than there is room for. */
  word(room: number): string;
}

function wordMoment(moment: Moment, room: number): string {
  const [first, ...others] = moment.sentences;
  const sentences = [first];
  for (const sentence of others) {
    const fits = countSentences(joinSentences([...sentences, sentence])) <= room;
    if (fits) sentences.push(sentence);
  }
  const text = joinSentences(sentences);
  if (countSentences(text) > room && room < sentencesMax) return "";
  return moment.captionWithRegion === moment.caption ? text : inRegion(text, moment.end, firstRegionId);
}

function statementsOf({ command, happenings }: Passage): Statement[] {
  const told = happenings.map((happening): Statement => {
    return { weight: happening.weight, happening, word: (room) => wordMoment(happening.moment, room) };
  });
  const hasCaption = happenings.some(({ isImmediate }) => isImmediate);
  return command && !hasCaption ? [quote(command), ...told] : told;
}

function quote({ line }: Command): Statement {
  const command = shorten(line, quotedLengthMax);
  return { weight: weights.command, word: () => t("You give the command “{command}”.", { command }) };
}

export interface Telling {
  /** Plain text, not Markdown. */
  readonly text: string;
  readonly told: readonly Happening[];
}

/** What a step says: the weightiest of its moments, in their order. */
export function tell(passages: readonly Passage[]): Telling {
  const statements = passages.flatMap(statementsOf);
  const texts = new Map<Statement, string>();
  let room = sentencesMax;
  for (const statement of statements.toSorted((a, b) => b.weight - a.weight)) {
    if (room <= 0 || texts.size === (statement.weight === weights.routine ? 1 : momentsMax)) break;
    const text = statement.word(room);
    if (text === "" || [...texts.values()].includes(text)) continue;
    texts.set(statement, text);
    room -= countSentences(text);
  }
  const chosen = statements.filter((statement) => texts.has(statement));
  return {
    text: joinSentences(chosen.map((statement) => texts.get(statement))),
    told: chosen.flatMap(({ happening }) => happening ?? []),
  };
}

/** Reports whether some passages have no more than the first election, which a scene can skip. */
export function isOnlyFirstElection(passages: readonly Passage[]): boolean {
  const all = passages.flatMap(({ happenings }) => happenings);
  const notable = all.filter(({ weight }) => weight >= weights.change);
  return notable.length === 1 && notable[0].weight === weights.election;
}
