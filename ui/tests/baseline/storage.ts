/** Copies what a browser has stored for the page to JSON, and back. Playwright's storageState lacks session storage and maps. */
import type { Page } from "@playwright/test";

export interface Stored {
  /** When it was copied. The baseline of 7426f54a lacks this. */
  readonly millis?: number;
  readonly local: Record<string, string>;
  readonly session: Record<string, string>;
  readonly databases: readonly Database[];
}

interface Database {
  readonly name: string;
  readonly version: number;
  /** The keys and values of each object store. */
  readonly stores: Record<string, [Tagged, Tagged][]>;
}

/** A value with the name of its type. */
type Tagged = [type: string, value?: unknown];

/** A document of the page's origin that runs none of its code. */
const idleAddress = "./healthz";

/** Leaves the page, so that it saves what it saves at the end, and returns all that is stored. */
export async function readStorage(page: Page): Promise<Stored> {
  await page.goto(idleAddress);
  return page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>): Promise<T> =>
      new Promise((resolve, reject) => {
        request.onsuccess = () => resolve(request.result);
        request.onerror = () => reject(new Error(request.error?.message));
      });
    const tag = async (value: unknown): Promise<Tagged> => {
      if (value === undefined) return ["undefined"];
      if (typeof value === "bigint" || typeof value === "number") return [typeof value, String(value)];
      if (value === null || typeof value !== "object") return ["plain", value];
      if (value instanceof ArrayBuffer) return tag(new Uint8Array(value));
      if (value instanceof Uint8Array) return ["bytes", btoa(Array.from(value, (b) => String.fromCharCode(b)).join(""))];
      if (Array.isArray(value)) return ["array", await Promise.all(value.map(tag))];
      if (value instanceof Map) return ["map", await tag([...value])];
      if (value instanceof File) return ["file", await tag([await value.arrayBuffer(), value.name, value.type])];
      if (value.constructor !== Object) throw new Error(`cannot copy a ${value.constructor.name}`);
      return ["object", await Promise.all(Object.entries(value).map(async ([key, field]) => [key, await tag(field)]))];
    };
    const databases: Database[] = [];
    for (const { name = "" } of await indexedDB.databases()) {
      const db = await result(indexedDB.open(name));
      const stores: Database["stores"] = {};
      for (const storeName of db.objectStoreNames) {
        const store = db.transaction(storeName).objectStore(storeName);
        if (store.keyPath !== null || store.indexNames.length > 0) throw new Error(`cannot copy the indexes of ${storeName}`);
        const [keys, values] = await Promise.all([result(store.getAllKeys()), result<unknown[]>(store.getAll())]);
        stores[storeName] = await Promise.all(keys.map((key, i) => Promise.all([tag(key), tag(values[i])])));
      }
      databases.push({ name, version: db.version, stores });
      db.close();
    }
    return { millis: Date.now(), local: { ...localStorage }, session: { ...sessionStorage }, databases };
  });
}

/** Fills the storage of a tab that has not opened the page yet. Its date is set back, because the page forgets old files and classes. */
export async function writeStorage(page: Page, stored: Stored): Promise<void> {
  await page.addInitScript(
    (ageMillis) => {
      const now = Date.now.bind(Date);
      Date.now = () => now() - ageMillis;
    },
    stored.millis ? Date.now() - stored.millis : 0,
  );
  await page.goto(idleAddress);
  // As one string, it reaches the browser much faster.
  await page.evaluate(async (text) => {
    const { local, session, databases } = JSON.parse(text) as Stored;
    const untag = ([type, value]: Tagged): unknown => {
      if (type === "bigint") return BigInt(value as string);
      if (type === "number") return Number(value);
      if (type === "bytes") return Uint8Array.from(atob(value as string), (c) => c.charCodeAt(0));
      if (type === "array") return (value as Tagged[]).map(untag);
      if (type === "map") return new Map(untag(value as Tagged) as [unknown, unknown][]);
      if (type === "file") {
        const [bytes, name, mediaType] = untag(value as Tagged) as [BlobPart, string, string];
        return new File([bytes], name, { type: mediaType });
      }
      if (type === "object") return Object.fromEntries((value as [string, Tagged][]).map(([key, field]) => [key, untag(field)]));
      return value;
    };
    for (const [key, value] of Object.entries(local)) localStorage.setItem(key, value);
    for (const [key, value] of Object.entries(session)) sessionStorage.setItem(key, value);
    for (const { name, version, stores } of databases) {
      const request = indexedDB.open(name, version);
      request.onupgradeneeded = () => {
        for (const [storeName, pairs] of Object.entries(stores)) {
          const store = request.result.createObjectStore(storeName);
          for (const [key, value] of pairs) store.put(untag(value), untag(key) as IDBValidKey);
        }
      };
      await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }));
      request.result.close();
    }
  }, JSON.stringify(stored));
}
