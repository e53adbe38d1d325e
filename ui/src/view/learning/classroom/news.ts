/** What the server tells the pages of a class; see server/internal/classroom. */
import type { RoomCopy } from "../../../source/votes/polls";
import type { Motion } from "../../session/stepping.svelte";

/** What the teacher shows, and the version of the teacher's page. */
export type Shown = Content & { readonly pageVersion?: string };

/** A file is the name that the room has for it. */
type Content =
  | {
      readonly lesson: string;
      readonly file?: string;
      readonly step: number;
      readonly running: boolean;
      readonly answered: boolean;
      readonly logs?: boolean;
    }
  /** A recording. */
  | { readonly lesson?: undefined; readonly file: string; readonly name: string }
  /** The server's live cluster. */
  | { readonly lesson?: undefined; readonly file?: undefined; readonly live: true }
  /** A run as in a share link. */
  | {
      readonly lesson?: undefined;
      readonly file?: undefined;
      readonly run: string;
      /** The actions that were added to the run since, as further runs without a configuration. */
      readonly more?: readonly string[];
    };

/** The teacher's position in the run. */
export interface Position {
  readonly micros: number;
  readonly seq: number;
  readonly playing: boolean;
  readonly speed: number;
  /** The teacher steps from this instant to the next moment. That does not count as playing, which has no end. */
  readonly motion?: Motion;
  /** The page shows what happens now in a live cluster. */
  readonly present?: boolean;
  /** The room's file with the events around an earlier instant of a live cluster, for devices that have not received them. */
  readonly past?: string;
  /** What the page shows of that instant: a region, the inside of a store (0: the stage), and the table of logs. */
  readonly region?: number;
  readonly opened?: number;
  readonly logs?: boolean;
  /** The teacher presents, or shows a scene. Devices then show a caption, which they derive, or else this note of the scene. */
  readonly captioned?: { readonly note: string };
}

export interface Question {
  readonly id: string;
  readonly answers: number;
  /** A question of the teacher's own. Without answers, it asks for a store. */
  readonly own?: {
    readonly text: string;
    readonly answers: readonly string[] | null;
    /** The names on the teacher's stage, from store 1 on. */
    readonly stores?: readonly string[];
    readonly voteRequest?: VoteRequest;
  };
  /** The texts of a question of a lesson, for the table of votes. */
  readonly lesson?: { readonly title: string; readonly text: string; readonly answers: readonly string[] };
  /** Its answers in the order in which they are shown, also for the table of votes. */
  readonly order?: readonly number[];
  /** A device may choose more than one answer. */
  readonly several?: boolean;
  /** Votes are accepted. */
  readonly open: boolean;
  /** The number of votes for each answer, in each round that the teacher has revealed. */
  readonly results: readonly (readonly number[])[];
  /** How many devices have voted in each of these rounds. */
  readonly voters: readonly number[];
  /** The right answers, once the teacher has revealed them. */
  readonly right?: readonly number[];
}

/** What a store is asked, for each device to word. The question's text says the same in English, for the table of votes. */
export interface VoteRequest {
  readonly candidate: number;
  readonly voter: number;
  readonly region: number;
  readonly preVote: boolean;
  readonly term: number;
  /** The term and the index of each one's last entry. */
  readonly candidateLog: readonly [number, number];
  readonly voterLog: readonly [number, number];
  /** For whom the voter has voted in this term, or 0. */
  readonly votedFor: number;
}

/** What the teacher has decided about all devices. */
export interface Rules {
  /** They cannot leave what the teacher shows. */
  readonly locked: boolean;
  /** No further device can join. */
  readonly closed: boolean;
  readonly ownNames: boolean;
  /** Increases whenever everybody has to come back. */
  readonly back: number;
}

/** The class's clusters, whose stores run on its devices. */
export interface Clusters {
  /** Devices that have no store yet. */
  readonly ready: number;
  readonly clusters: readonly {
    readonly id: string;
    readonly lastStore: number;
    readonly stores: readonly {
      readonly id: number;
      readonly name: string;
      readonly connected: boolean;
      readonly server: boolean;
      readonly joins?: boolean;
      readonly awaitsDevice?: boolean;
    }[];
  }[];
  /** Why the teacher's last request was refused, or "". */
  readonly problem: string;
}

/** The answer to a request for a key. */
export interface KeyAnswer {
  readonly id: number;
  /** null if there is no such key. */
  readonly value: string | null;
  readonly failure: string;
  /** A write may have happened in spite of the failure. */
  readonly unknown: boolean;
}

/** A message from the server has what is new. */
export interface News {
  readonly code?: string;
  /** Proves to the server which device this is. */
  readonly device?: string;
  readonly name?: string;
  readonly secret?: string;
  readonly addresses?: readonly string[];
  readonly shown?: Shown;
  readonly more?: readonly string[];
  readonly position?: Position | null;
  readonly question?: Question | null;
  readonly rules?: Rules;
  readonly timerMillis?: number;
  /** How long ago the timer has ended, unless the teacher has stopped it. */
  readonly timeUpMillis?: number;
  readonly counts?: Counts;
  readonly vote?: Vote;
  /** The server asks for the teacher's copy of the room, before it says anything else. */
  readonly wantsCopy?: boolean;
  /** What has changed in that copy. */
  readonly copy?: RoomCopy;
  readonly clusters?: Clusters | null;
  readonly clustersElsewhere?: boolean;
  readonly file?: string;
  readonly live?: LiveAccess;
  readonly answer?: KeyAnswer;
  readonly failure?: string;
}

export interface Vote {
  readonly question: string;
  /** The first answer, or -1 for none. */
  readonly answer: number;
  /** All answers, if there are several. */
  readonly answers?: readonly number[];
}

/** With this, a student's page can watch the server's live cluster while the teacher shows it. */
export interface LiveAccess {
  readonly id: string;
  readonly token: string;
}

export interface Counts {
  readonly devices: number;
  /** How many of them are connected to other servers, and so cannot run stores. */
  readonly elsewhere?: number;
  readonly voted: number;
  /** How many of the devices probably belong to one person. */
  readonly crowd: number;
}
