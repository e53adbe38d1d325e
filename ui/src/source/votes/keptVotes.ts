/**
 * The votes of classes among the user's work. An entry goes into files that users pass around, so it has only polls: no secret of the
 * teacher, and no name or address of a student.
 */
import { sharedStorage } from "../storage";
import { Item, listEntries } from "../work/work";
import { isPoll, pollsWithVotes, readCopy, withChanges, type RoomCopy } from "./polls";

interface Summary {
  readonly code: string;
  /** How many have votes. */
  readonly questions: number;
}

export type VotesItem = Item<Summary, RoomCopy>;

export interface KeptClass extends Summary {
  readonly id: string;
  readonly changedMillis: number;
}

const summaryOf = (code: string, polls: RoomCopy): Summary => ({ code, questions: pollsWithVotes(polls).length });

export const saveVotes = (item: VotesItem, code: string, polls: RoomCopy): Promise<boolean> =>
  item.save(summaryOf(code, polls), { isChange: true, body: polls });

export const pollsOf = (item: VotesItem | null): RoomCopy => readCopy(item?.body).filter(isPoll);

export async function openVotes(id: string): Promise<VotesItem | null> {
  await migrateClassVotes();
  return Item.open("class", id);
}

/** The newest one first. */
export async function listClasses(): Promise<KeptClass[]> {
  await migrateClassVotes();
  return (await listEntries<Partial<Summary>>("class")).flatMap(({ id, isWork, changedMillis, value: { code, questions } }) => {
    const isValid = typeof code === "string" && /^[A-Z]{5}$/.test(code) && Number.isInteger(questions);
    return isWork && isValid && !Number.isNaN(new Date(changedMillis).getTime()) ? { id, changedMillis, code, questions: questions! } : [];
  });
}

/** Version 0.4 has the votes in a teacher's record in localStorage. It has promised to delete that after twelve hours. */
interface OldRecord {
  readonly code: string;
  readonly roomCopy: unknown;
  readonly savedMillis: number;
}

const oldPrefix = "raftplay.class.";
const oldMillisMax = 12 * 3600_000;
let migration: Promise<void> | undefined;

/** Moves the votes that version 0.4 has stored. Their entry's id is the code of the class. */
export function migrateClassVotes(): Promise<void> {
  const keys = sharedStorage.keys().filter((key) => key.startsWith(oldPrefix));
  return (migration ??= Promise.all(keys.map(migrate)).then(() => {}));
}

async function migrate(key: string): Promise<void> {
  const { code, roomCopy, savedMillis = 0 } = sharedStorage.json<OldRecord>(key);
  const old = readCopy(roomCopy).filter(isPoll);
  if (!code || pollsWithVotes(old).length === 0 || Date.now() - savedMillis >= oldMillisMax) return;
  const item: VotesItem = (await Item.open("class", code)) ?? new Item("class", code);
  const polls = withChanges(pollsOf(item), old);
  if (!(await item.put({ value: summaryOf(code, polls), isWork: true, changedMillis: savedMillis }, polls))) return;
  // The class may have gone on, or ended, meanwhile.
  const record = sharedStorage.json<OldRecord>(key);
  if (record.savedMillis !== savedMillis) return;
  sharedStorage.set(key, JSON.stringify({ ...record, roomCopy: readCopy(roomCopy).filter((section) => !isPoll(section)) }));
}
