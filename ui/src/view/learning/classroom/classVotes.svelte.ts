/** The votes of the class that this page teaches. They name nobody, and are saved with the user's work, where they stay after the class. */
import { openVotes, pollsOf, saveVotes, type VotesItem } from "../../../source/votes/keptVotes";
import { isPoll, pollsWithVotes, readCopy, withChanges, type RoomCopy } from "../../../source/votes/polls";
import { votesCsv } from "../../../source/votes/votesTable";
import { Item } from "../../../source/work/work";
import { download } from "../../widgets/download";
import type { Membership } from "./membership";

export const downloadVotes = (code: string, polls: RoomCopy): void => download(votesCsv(polls), "text/csv", `raftplay-votes-${code}.csv`);

export class ClassVotes {
  readonly code: string;
  polls = $state.raw<RoomCopy>([]);
  /** How many questions have votes. */
  readonly questions = $derived(pollsWithVotes(this.polls).length);
  /** Resolves when they include what was stored. */
  readonly opened: Promise<void>;
  #isOpen = false;
  #id: string;
  #item: VotesItem | null = null;
  readonly #moved: () => void;

  /** moved is called when their entry has got another id. */
  constructor({ code, votesId = code, roomCopy }: Pick<Membership, "code" | "votesId" | "roomCopy">, moved: () => void) {
    [this.code, this.#id, this.#moved] = [code, votesId, moved];
    // Version 0.4 has the polls in its membership.
    this.add(readCopy(roomCopy));
    this.opened = openVotes(votesId).then((item) => {
      this.#item = item;
      this.polls = withChanges(pollsOf(item), this.polls);
      this.#isOpen = true;
    });
  }

  /** That of their entry. */
  get id(): string {
    return this.#item?.id ?? this.#id;
  }

  add(changes: RoomCopy): void {
    if (!changes.some(isPoll)) return;
    this.polls = withChanges(this.polls, changes.filter(isPoll));
  }

  download(): void {
    downloadVotes(this.code, this.polls);
  }

  /** Saves them with the user's work, if they have changed. */
  keep(): void {
    if (!this.#isOpen || this.questions === 0 || this.#item?.body === this.polls) return;
    this.#item ??= new Item("class", this.#id);
    this.#item.moved = this.#moved;
    void saveVotes(this.#item, this.code, this.polls);
  }
}
