/**
 * Keeps the page for use without a network. A server that answers takes precedence, except for files with a hash in their name, which never
 * change. Files of an old version are removed when its last tab is closed: only then do browsers activate the new service worker.
 */

interface ExtendableEvent extends Event {
  waitUntil(work: Promise<unknown>): void;
}

interface FetchEvent extends ExtendableEvent {
  readonly request: Request;
  respondWith(response: Promise<Response>): void;
}

interface ServiceWorkerScope {
  readonly registration: ServiceWorkerRegistration;
  readonly clients: { claim(): Promise<void>; matchAll(options: { includeUncontrolled: boolean }): Promise<readonly unknown[]> };
  addEventListener(type: "install" | "activate" | "message", listener: (event: ExtendableEvent) => void): void;
  addEventListener(type: "fetch", listener: (event: FetchEvent) => void): void;
}

/** The names of all files of this version; see vite.config.ts. */
declare const FILES: readonly string[];

const answerMillisMax = 3_000;
const scope = self as unknown as ServiceWorkerScope;
const { scope: home } = scope.registration;
/** The page registers this script with its language, if that is not English. */
const language = new URLSearchParams(self.location.search).get("lang");
const needed = FILES.filter((name) => !name.includes(".catalog-") || name.startsWith(`assets/${language}.catalog-`));
/** The page itself comes last, so that it is never stored without its files. */
const urls = [...needed, ""].map((name) => home + name);
// Other pages of the same host may have caches, too.
const opened = () => caches.open(`raftplay ${home}`);
const neverChanges = (url: string) => url.startsWith(`${home}assets/`);

/** The files of the tab Code are stored only for those who have opened it, in this version or an earlier one. */
const isOfCode = (url: string): boolean => /\/assets\/(code|sources|CodeReader|tracerWorker)-[^/]*$/.test(url);

async function store(hasOpenedCode: boolean): Promise<void> {
  const { connection } = navigator as { connection?: { readonly saveData: boolean } };
  if (connection?.saveData) throw new Error("The user wants to save data. The next visit tries again.");
  const cache = await opened();
  const wantsCode = hasOpenedCode || (await cache.keys()).some(({ url }) => isOfCode(url));
  // One after the other, because the page may be loading something, too.
  for (const url of urls.filter((each) => (isOfCode(each) ? wantsCode : !hasOpenedCode))) {
    if (!neverChanges(url)) await cache.add(new Request(url, { cache: "no-cache" }));
    else if (!(await cache.match(url))) await cache.add(url);
  }
}

async function removeOldFiles(): Promise<void> {
  // A tab that was reloaded without the service worker may still need them.
  if ((await scope.clients.matchAll({ includeUncontrolled: true })).length === 0) {
    const cache = await opened();
    for (const request of await cache.keys()) if (!urls.includes(request.url)) await cache.delete(request);
  }
  await scope.clients.claim();
}

async function respond(request: Request): Promise<Response> {
  const stored = await (await opened()).match(request, { ignoreSearch: true });
  if (!stored) return fetch(request);
  if (neverChanges(request.url)) return stored;
  const late = new Promise<null>((resolve) => setTimeout(resolve, answerMillisMax, null));
  const response = await Promise.race([fetch(request), late]).catch(() => null);
  // A proxy may answer for a server that is down.
  return response && response.status < 500 ? response : stored;
}

scope.addEventListener("install", (event) => event.waitUntil(store(false)));
// The page sends one when the tab Code opens.
scope.addEventListener("message", (event) => event.waitUntil(store(true)));
scope.addEventListener("activate", (event) => event.waitUntil(removeOldFiles()));
scope.addEventListener("fetch", (event) => {
  if (event.request.method === "GET" && event.request.url.startsWith(home)) event.respondWith(respond(event.request));
});
