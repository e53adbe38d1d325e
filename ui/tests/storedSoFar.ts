import type { Page } from "@playwright/test";
import type { Entry } from "../src/source/work/database";
import type { RunValue } from "../src/source/work/runRecord";

interface StoredRun {
  readonly branches: number;
  /** Of all branches together. */
  readonly actions: number;
  /** Its events are stored, too. */
  readonly hasEvents: boolean;
}

interface StoredSoFar {
  /** Their ids. */
  readonly files: IDBValidKey[];
  readonly runs: StoredRun[];
  /** Each entry with answers to homework, as JSON. */
  readonly answers: string[];
}

/** Returns what the page has written to IndexedDB. The page does not show that, so a test polls this before it reloads or leaves. */
export function storedSoFar(page: Page): Promise<StoredSoFar> {
  return page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>): Promise<T> => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const stored: StoredSoFar = { files: [], runs: [], answers: [] };
    for (const { name: database = "" } of await indexedDB.databases()) {
      const db = await result(indexedDB.open(database));
      const store = (name: string): IDBObjectStore => db.transaction(name).objectStore(name);
      if (db.objectStoreNames.contains("files")) stored.files.push(...(await result(store("files").getAllKeys())));
      if (database === "raftplay work") {
        const entries = (await result(store("entries").getAll())) as Entry<RunValue>[];
        stored.answers.push(...entries.filter(({ kind }) => kind === "answers").map(({ value }) => JSON.stringify(value)));
        for (const { value } of entries.filter(({ kind }) => kind === "run")) {
          const header = (await result(store("cache").get([value.cache, 0]))) as { actionSeqs: Map<number, unknown> } | undefined;
          stored.runs.push({ branches: value.branches, actions: value.actions, hasEvents: header?.actionSeqs.size === value.branches });
        }
      }
      db.close();
    }
    return stored;
  });
}
