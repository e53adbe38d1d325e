/**
 * What a teacher's page keeps of its class, for a reload and for a restart of the server. The
 * room on the server owns all that the class shares, and this page only keeps a copy that it never
 * reads; see server/internal/classroom/room/copy.go. The notes are what the room must not know.
 */

export interface CopySection {
  readonly name: string;
  readonly entries: Readonly<Record<string, string>>;
}

/** The section that has changed last is last. */
export type RoomCopy = readonly CopySection[];

/** Some answers to the question with an ID. */
interface AnswersTo {
  readonly question: string;
  readonly answers: readonly number[];
}

export interface TeacherNotes {
  /** The class is asked whenever a store asks for a vote. */
  readonly asksAboutVotes: boolean;
  /** The elections of the present run that the class has been asked about. */
  readonly askedElections: readonly string[];
  /** The right answers to the teacher's own question. They stay here until they are revealed. */
  readonly right: AnswersTo | null;
  /** What the teacher has chosen to reveal the answer to the lesson's question. */
  readonly chosen: AnswersTo | null;
  /** The link that carries the lesson which was shown last, for a new tab. */
  readonly lessonLink?: string;
  /** The files and the live cluster that the teacher has agreed to show. */
  readonly consents: readonly string[];
}

export const noNotes: TeacherNotes = {
  asksAboutVotes: false,
  askedElections: [],
  right: null,
  chosen: null,
  consents: [],
};

/** About 7,000 votes. A browser stores ten times as much for a site, including its runs. */
export const copyLengthMax = 500_000;
/** All other sections are questions. */
const classSection = "class";

export function withChanges(copy: RoomCopy, changes: RoomCopy): RoomCopy {
  const sections = new Map(copy.map((section) => [section.name, section]));
  for (const { name, entries } of changes) {
    const before = sections.get(name)?.entries;
    sections.delete(name);
    sections.set(name, { name, entries: { ...before, ...entries } });
  }
  return [...sections.values()];
}

/** Forgets as many of the oldest questions as is necessary. */
export function withinLimit(copy: RoomCopy): RoomCopy {
  let excess = JSON.stringify(copy).length - copyLengthMax;
  return copy.filter((section) => {
    if (excess <= 0 || section.name === classSection) return true;
    excess -= JSON.stringify(section).length;
    return false;
  });
}
