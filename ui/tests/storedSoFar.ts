import type { Page } from "@playwright/test";

interface StoredRun {
  readonly database: string;
  readonly branches: number;
  /** Of all branches together. */
  readonly actions: number;
  /** The run is that of a closed tab, and another tab has offered it. */
  readonly offered: boolean;
}

interface StoredSoFar {
  /** Their ids. */
  readonly files: IDBValidKey[];
  readonly runs: StoredRun[];
}

/** Returns what the page has written to IndexedDB. The page does not show that, so a test polls this before it reloads or leaves. */
export function storedSoFar(page: Page): Promise<StoredSoFar> {
  return page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>): Promise<T> => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const stored: StoredSoFar = { files: [], runs: [] };
    for (const { name: database = "" } of await indexedDB.databases()) {
      const db = await result(indexedDB.open(database));
      const store = (name: string): IDBObjectStore => db.transaction(name).objectStore(name);
      if (db.objectStoreNames.contains("files")) stored.files.push(...(await result(store("files").getAllKeys())));
      if (db.objectStoreNames.contains("run")) {
        const run = (await result(store("run").get("run"))) as { actionSeqs: Map<number, unknown[]>; offered?: boolean } | undefined;
        if (run) {
          const branches = [...run.actionSeqs.values()];
          stored.runs.push({ database, branches: branches.length, actions: branches.flat().length, offered: run.offered ?? false });
        }
      }
      db.close();
    }
    return stored;
  });
}
