/** The IndexedDB database that has all of a user's work. Its tabs share it; see docs/decisions/your-work.md. */
import { openDB, unwrap, type DBSchema, type IDBPDatabase } from "idb";

export const kinds = ["run", "draft", "attempt", "class", "answers", "grading"] as const;
export type Kind = (typeof kinds)[number];

export type Key = [kind: Kind, id: string];

/** What a list needs of a piece of work. Its value and its body consist of JSON and of Uint8Array. */
export interface Entry<Value = unknown> {
  readonly kind: Kind;
  readonly id: string;
  readonly value: Value;
  /** The user has changed it, and has not deleted it. Any other entry only serves a reload and Back, and is removed after a while. */
  readonly isWork: boolean;
  /** When the user has last changed it, or else when it was made. */
  readonly changedMillis: number;
  readonly savedMillis: number;
  /** It names its content, so a tab can tell whether another one has changed that. A mere position in a run leaves it as it is. */
  readonly stamp: string;
}

interface Schema extends DBSchema {
  entries: { key: Key; value: Entry };
  /** The large part of an entry, if it has one. */
  bodies: { key: Key; value: unknown };
  /** What can be computed again, and is dropped when space is short. */
  cache: { key: [string, number]; value: unknown };
}

export type Database = IDBPDatabase<Schema>;

let opened: Promise<Database> | null = null;
let resumed: Promise<unknown> = Promise.resolve();
const running = new Set<IDBTransaction>();

/**
 * Aborts all transactions, and begins none until a promise resolves. WebKit freezes those of a page that it keeps for Back, and the
 * transactions of every other page would wait for them.
 */
export function suspendDatabase(until: Promise<unknown>): void {
  resumed = until;
  for (const transaction of running) {
    try {
      transaction.abort();
    } catch {
      // It is being committed, which needs nothing more of the page.
    }
  }
}

function noteTransactions(db: IDBDatabase): void {
  db.transaction = (...args): IDBTransaction => {
    const transaction = IDBDatabase.prototype.transaction.apply(db, args);
    running.add(transaction);
    for (const end of ["complete", "abort"]) transaction.addEventListener(end, () => running.delete(transaction));
    return transaction;
  };
}

/** Rejects if the browser refuses storage. */
export async function database(): Promise<Database> {
  await resumed;
  const forget = (): void => void (opened = null);
  const open = async (): Promise<Database> => {
    const db = await openDB<Schema>("raftplay work", 1, {
      upgrade(created) {
        created.createObjectStore("entries", { keyPath: ["kind", "id"] });
        created.createObjectStore("bodies");
        created.createObjectStore("cache");
      },
      // A later version of the page wants to upgrade it, or the user has cleared the site's data.
      blocking: () => (forget(), db.close()),
      terminated: forget,
    });
    noteTransactions(unwrap(db));
    return db;
  };
  return (opened ??= open().catch((error: unknown) => {
    forget();
    throw error;
  }));
}

/** Returns 13 random digits and letters at most. */
export const randomId = (): string => crypto.getRandomValues(new BigUint64Array(1))[0].toString(36);
