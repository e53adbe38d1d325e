/** The browser's storage, for this tab or for all of them. It may be forbidden, be full, or hold anything. */
function storage(open: () => Storage): {
  get(key: string): string;
  keys(): string[];
  json<T>(key: string): Partial<T>;
  set(key: string, text: string): boolean;
} {
  const attempt = <T>(use: () => T, otherwise: T): T => {
    try {
      return use() ?? otherwise;
    } catch {
      return otherwise;
    }
  };
  return {
    get: (key) => attempt(() => open().getItem(key), "")!,
    keys: () => attempt(() => Object.keys(open()), []),
    json: (key) => attempt(() => JSON.parse(open().getItem(key)!), {}),
    /** "" removes the entry. Reports whether the browser has stored it. */
    set: (key, text) => attempt(() => (text ? open().setItem(key, text) : open().removeItem(key)) ?? true, false),
  };
}

export const tabStorage = storage(() => sessionStorage);
export const sharedStorage = storage(() => localStorage);

/** Reports whether the playground has had a run in this tab. Versions before 0.5 have the last two keys. */
export const hasTabHadRun = (): boolean => tabStorage.keys().some((key) => /^raftplay\.(ownRun|run|tab)$/.test(key));
