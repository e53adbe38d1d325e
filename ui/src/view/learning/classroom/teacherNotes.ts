/** What a teacher's page knows of its class, and the room on the server must not know. */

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
  /** The files, the runs from files and the live cluster that the teacher has agreed to show. */
  readonly consents: readonly string[];
}

export const noNotes: TeacherNotes = {
  asksAboutVotes: false,
  askedElections: [],
  right: null,
  chosen: null,
  consents: [],
};
