/**
 * The disk of a store that runs on this device: an IndexedDB database. What was written survives a crash of the browser and of the device.
 * Only the newest start of the store can write: a tab that was frozen may wake up after another one has taken its place.
 */
import { msg } from "../../i18n";
import { openDB, type DBSchema, type IDBPDatabase } from "idb";

type Bytes = Uint8Array<ArrayBuffer>;

/** A put, a deletion, or the deletion of a range, which begins at the key and ends before `end`. */
export type DiskOperation = readonly [key: Bytes, value: Bytes] | readonly [key: Bytes] | readonly [key: Bytes, value: null, end: Bytes];

/** All pairs on the disk, by ascending key. */
export interface StoredPairs {
  readonly keys: readonly Bytes[];
  readonly values: readonly Bytes[];
}

interface Schema extends DBSchema {
  pairs: { key: Bytes; value: Bytes };
  /** The number of the newest start of the store, and when that was. */
  starts: { key: "newest" | "millis"; value: number };
}

const durable = { durability: "strict" } as const;
const replaced = msg("this store continues in another tab").text;

export class StoreDisk {
  readonly #db: IDBPDatabase<Schema>;
  #start = 0;

  private constructor(db: IDBPDatabase<Schema>) {
    this.#db = db;
  }

  static async open(name: string): Promise<StoreDisk> {
    const upgrade = (db: IDBPDatabase<Schema>) => {
      db.createObjectStore("pairs");
      db.createObjectStore("starts");
    };
    return new StoreDisk(await openDB<Schema>(name, 1, { upgrade }));
  }

  async read(): Promise<StoredPairs> {
    return readPairs(this.#db.transaction("pairs").store);
  }

  /** Begins a start of the store, after which earlier ones cannot write any more, and reads the disk. Each start can begin once. */
  async claim(start: number): Promise<StoredPairs> {
    const transaction = this.#db.transaction(["pairs", "starts"], "readwrite", durable);
    const starts = transaction.objectStore("starts");
    if (((await starts.get("newest")) ?? 0) >= start) throw new Error(replaced);
    await starts.put(start, "newest");
    await starts.put(Date.now(), "millis");
    const pairs = await readPairs(transaction.objectStore("pairs"));
    await transaction.done;
    this.#start = start;
    return pairs;
  }

  /** When the store was last started; 0: never. */
  async startedMillis(): Promise<number> {
    return (await this.#db.get("starts", "millis")) ?? 0;
  }

  /** Resolves once all operations are durable. If it rejects, none of them were carried out. */
  async write(operations: readonly DiskOperation[]): Promise<void> {
    const transaction = this.#db.transaction(["pairs", "starts"], "readwrite", durable);
    if ((await transaction.objectStore("starts").get("newest")) !== this.#start) throw new Error(replaced);
    const pairs = transaction.objectStore("pairs");
    const requests = operations.map(([key, value, end]) =>
      value ? pairs.put(value, key) : pairs.delete(end ? range(key, end) : key),
    );
    await Promise.all([...requests, transaction.done]);
  }

  close(): void {
    this.#db.close();
  }
}

function range(start: Bytes, end: Bytes): IDBKeyRange {
  return start.length > 0 ? IDBKeyRange.bound(start, end, false, true) : IDBKeyRange.upperBound(end, true);
}

async function readPairs(store: { getAllKeys(): Promise<Bytes[]>; getAll(): Promise<Bytes[]> }): Promise<StoredPairs> {
  const [keys, values] = await Promise.all([store.getAllKeys(), store.getAll()]);
  // IndexedDB returns keys as an ArrayBuffer.
  return { keys: keys.map((key) => new Uint8Array(key)), values };
}
