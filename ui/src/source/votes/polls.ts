/**
 * A teacher's copy of the room on the server; see server/internal/classroom/room/copy.go. One section has the state of the class, which the
 * page never reads. Each other one is a poll: a question with its ballots. The room forgets polls at its limits, and the copy never does.
 */

export interface CopySection {
  readonly name: string;
  readonly entries: Readonly<Record<string, string>>;
}

export type RoomCopy = readonly CopySection[];

/** What the table of votes needs of a question. */
export interface PolledQuestion {
  readonly id: string;
  readonly answers: number;
  readonly own?: { readonly text: string; readonly answers: readonly string[] | null; readonly stores?: readonly string[] };
  readonly lesson?: { readonly title: string; readonly text: string; readonly answers: readonly string[] };
  /** The answers of a lesson's question as the class has seen them. Version 0.4 has not stored it. */
  readonly order?: readonly number[];
  readonly open: boolean;
  readonly results: readonly (readonly number[])[];
  readonly voters: readonly number[];
  readonly right?: readonly number[];
}

export interface Poll {
  readonly question: PolledQuestion;
  /** When it was first asked, and when the teacher last did something with it, in nanoseconds. */
  readonly asked: number;
  readonly changed: number;
  /** By round and device. Each value begins with a number that has a bit for each chosen answer. */
  readonly ballots: readonly (readonly [string, string])[];
}

/** The server keeps no more of each text of a lesson's question. */
export const textLengthMax = 500;

const classSection = "class";
const answersMax = 16;
/** The server accepts four bytes for each of these characters in one message. */
const partLengthMax = 500_000;
/** With their question, they are less than half of a part. */
const ballotsPerSectionMax = 2000;
/** The name of a poll that the room has forgotten, and has begun again, contains this. */
const replacedMark = " before ";

export const isPoll = ({ name }: CopySection): boolean => name !== classSection;

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === "object" && value !== null;
const isText = (value: unknown): boolean => typeof value === "string";
const isListOf = (value: unknown, is: (item: unknown) => boolean): boolean => Array.isArray(value) && value.every(is);

/** Returns the sections of something stored, which may come from a file. */
export function readCopy(stored: unknown): RoomCopy {
  const isSection = (section: unknown): section is CopySection =>
    isObject(section) && isText(section.name) && isObject(section.entries) && Object.values(section.entries).every(isText);
  return Array.isArray(stored) ? stored.filter(isSection) : [];
}

function isQuestion({ id, answers, own, lesson, results, voters, right }: PolledQuestion): boolean {
  const hasAnswers = Number.isInteger(answers) && answers > 0 && answers <= answersMax;
  const texts = [id, own?.text ?? "", lesson?.title ?? "", lesson?.text ?? ""];
  const hasTexts = [texts, own?.answers ?? [], own?.stores ?? [], lesson ? lesson.answers : []].every((list) => isListOf(list, isText));
  return hasAnswers && hasTexts && [voters, right ?? [], ...results].every((list) => isListOf(list, Number.isInteger));
}

/** Sections never change, and each vote replaces only one of them. */
const parsed = new WeakMap<CopySection, Poll | null>();

/** Returns null if the section is damaged, or if its question has not arrived yet. */
function pollIn(section: CopySection): Poll | null {
  if (!parsed.has(section)) parsed.set(section, parsePoll(section));
  return parsed.get(section)!;
}

function parsePoll({ entries: { poll, ...ballots } }: CopySection): Poll | null {
  try {
    const { question, asked, changed } = JSON.parse(poll) as Poll;
    return isQuestion(question) ? { question, asked, changed, ballots: Object.entries(ballots) } : null;
  } catch {
    return null;
  }
}

/** In the order in which they were first asked. */
export function pollsWithVotes(copy: RoomCopy): Poll[] {
  const polls = copy.map(pollIn).filter((poll): poll is Poll => poll !== null && poll.ballots.length > 0);
  return polls.sort((a, b) => a.asked - b.asked);
}

export function withChanges(copy: RoomCopy, changes: RoomCopy): RoomCopy {
  const sections = new Map(copy.map((section) => [section.name, section]));
  for (const change of changes) {
    const { name, entries } = change;
    const before = sections.get(name);
    const [earlier, later] = [before && pollIn(before), pollIn(change)];
    const hasBegunAgain = earlier && later && later.asked > earlier.changed;
    if (hasBegunAgain) {
      const otherName = `${name}${replacedMark}${later.asked}`;
      sections.set(otherName, { ...before!, name: otherName });
    }
    sections.set(name, hasBegunAgain ? change : { name, entries: { ...before?.entries, ...entries } });
  }
  return [...sections.values()];
}

/** Divides a copy into messages for the room. The first one has the state of the class and the present question, and may be empty. */
export function inParts(copy: RoomCopy): RoomCopy[] {
  const polls = copy.filter((section) => pollIn(section) && !section.name.includes(replacedMark));
  polls.sort((a, b) => pollIn(b)!.changed - pollIn(a)!.changed);
  const parts: CopySection[][] = [[]];
  let length = 0;
  for (const section of [...copy.filter((section) => !isPoll(section)), ...polls.flatMap(divided)]) {
    const added = JSON.stringify(section).length;
    if (length > 0 && length + added > partLengthMax) {
      parts.push([]);
      length = 0;
    }
    parts.at(-1)!.push(section);
    length += added;
  }
  return parts;
}

/** Each of the sections has the question, and some of the ballots. */
function divided(section: CopySection): CopySection[] {
  const { ballots } = pollIn(section)!;
  return Array.from({ length: Math.ceil(ballots.length / ballotsPerSectionMax) || 1 }, (_, at) => {
    const some = ballots.slice(at * ballotsPerSectionMax, (at + 1) * ballotsPerSectionMax);
    return { name: section.name, entries: { poll: section.entries.poll, ...Object.fromEntries(some) } };
  });
}
