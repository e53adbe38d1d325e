/** What the stores themselves say about logs, votes and commits. The fields are explained in server/internal/dev/claims. */

export interface EntryId {
  readonly index: number;
  readonly term: number;
}

interface Place {
  readonly step: number;
  readonly store: number;
  readonly region: number;
}

export interface Ballot extends Place {
  readonly candidate: number;
  readonly term: number;
  readonly isPreVote: boolean;
  readonly isGranted: boolean;
  readonly voterLog: EntryId;
  readonly candidateLog: EntryId;
  readonly earlierVotes?: readonly number[];
}

export interface StoreLog {
  readonly store: number;
  readonly region: number;
  readonly end: EntryId;
  readonly supporters: readonly number[];
  readonly paperSupporters: readonly number[];
}

export type Commit = Place & EntryId;

export interface ReportedFacts {
  readonly ballots: readonly Ballot[] | null;
  readonly commits: readonly Commit[] | null;
  readonly logs: readonly StoreLog[] | null;
}

export class StoreFacts {
  readonly ballots: readonly Ballot[];
  readonly commits: readonly Commit[];
  readonly #logs: readonly StoreLog[];

  constructor({ ballots, commits, logs }: ReportedFacts) {
    this.ballots = ballots ?? [];
    this.commits = commits ?? [];
    this.#logs = logs ?? [];
  }

  logOf({ storeId, regionId }: { readonly storeId: number; readonly regionId: number }): StoreLog {
    return this.#logs.find(({ store, region }) => store === storeId && region === regionId)!;
  }

  ballotsOf(storeId: number, regionId: number): readonly Ballot[] {
    return this.ballots.filter(({ store, region }) => store === storeId && region === regionId);
  }

  /** With a changed rule or a lost disk, different entries can be committed at one index. */
  commitsAt(regionId: number, index: number): readonly Commit[] {
    return this.commits.filter((commit) => commit.index === index && commit.region === regionId);
  }

  /** Reports whether a leader has committed an entry, by now or by the end of a step. */
  isCommitted(regionId: number, { index, term }: EntryId, step = Infinity): boolean {
    return this.commitsAt(regionId, index).some((commit) => commit.term === term && commit.step <= step);
  }
}

/** What "behind" means in a sentence (§5.4.1). */
export function isBehind(log: EntryId, other: EntryId): boolean {
  return log.term === other.term ? log.index < other.index : log.term < other.term;
}

export const isCandidateBehind = ({ candidateLog, voterLog }: Ballot): boolean => isBehind(candidateLog, voterLog);

export const hasVotedForOther = ({ earlierVotes = [], candidate }: Ballot): boolean => earlierVotes.some((store) => store !== candidate);
