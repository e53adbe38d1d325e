/**
 * The votes of the class that this page teaches. They are a secret of its tab. If the teacher is remembered on this computer, they are also
 * saved with the user's work, where they stay after the class has ended.
 */
import { secrets } from "../../../source/secrets";
import { openVotes, pollsOf, saveVotes, type VotesItem } from "../../../source/votes/keptVotes";
import { isPoll, pollsWithVotes, readCopy, withChanges, type RoomCopy } from "../../../source/votes/polls";
import { votesCsv } from "../../../source/votes/votesTable";
import { erase, Item } from "../../../source/work/work";
import { download } from "../../widgets/download";
import type { Membership } from "./membership";

const secretName = (code: string): string => `votes.${code}`;

export const downloadVotes = (code: string, polls: RoomCopy): void => download(votesCsv(polls), "text/csv", `raftplay-votes-${code}.csv`);

export class ClassVotes {
  readonly code: string;
  polls = $state.raw<RoomCopy>([]);
  /** How many questions have votes. */
  readonly questions = $derived(pollsWithVotes(this.polls).length);
  /** They have an entry among the user's work. */
  readonly isKept = $derived.by(() => this.#item !== null);
  /** Resolves when they include what was stored. */
  readonly opened: Promise<void>;
  #isOpen = false;
  #id: string;
  #item = $state.raw<VotesItem | null>(null);
  #downloaded = "";
  readonly #moved: () => void;

  /** moved is called when their entry has got another id. */
  constructor(
    { code, votesId = code, roomCopy, isRemembered }: Pick<Membership, "code" | "votesId" | "roomCopy" | "isRemembered">,
    moved: () => void,
  ) {
    [this.code, this.#id, this.#moved] = [code, votesId, moved];
    // Version 0.4 has the polls in its membership.
    this.add(readCopy(secrets.get(secretName(code)) ?? roomCopy));
    this.opened = Promise.resolve(isRemembered ? openVotes(votesId) : null).then((item) => {
      this.#item = item;
      this.polls = withChanges(pollsOf(item), this.polls);
      this.#isOpen = true;
    });
  }

  /** That of their entry. */
  get id(): string {
    return this.#item?.id ?? this.#id;
  }

  /** Some votes would be lost with this tab. */
  get areOnlyInTab(): boolean {
    return this.questions > 0 && !this.isKept && this.#downloaded !== votesCsv(this.polls);
  }

  add(changes: RoomCopy): void {
    if (!changes.some(isPoll)) return;
    this.polls = withChanges(this.polls, changes.filter(isPoll));
    secrets.set(secretName(this.code), this.polls);
  }

  download(): void {
    this.#downloaded = votesCsv(this.polls);
    downloadVotes(this.code, this.polls);
  }

  /** Saves them with the user's work, if they have changed. */
  keep(): void {
    if (!this.#isOpen || this.questions === 0 || this.#item?.body === this.polls) return;
    this.#item ??= new Item("class", this.#id);
    this.#item.moved = this.#moved;
    void saveVotes(this.#item, this.code, this.polls);
  }

  /** Removes them from the user's work. This tab still has them. */
  stopKeeping(): void {
    if (this.#item) void erase("class", this.#item.id);
    this.#item = null;
    secrets.set(secretName(this.code), this.polls);
  }

  removeFromTab(): void {
    secrets.delete(secretName(this.code));
  }
}
