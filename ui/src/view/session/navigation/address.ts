/** The page's address and the browser's history. No other file of the page touches them. */
import { isLocalHost } from "./localHost";

// A chat program has escaped the # after a query. The server deals with one in the path.
if (!location.hash && location.search.includes("%23")) history.replaceState(history.state, "", location.href.replace("%23", "#"));

/** names: of parameters, with | between them. */
function without(names: string, href: string): string {
  return href.replace(new RegExp(`(?<=^[^#]*[?&])(${names})(=[^&#]*)?(&|(?=#|$))`, "g"), "").replace(/^([^#]*)[?&](?=#|$)/, "$1");
}

function withFlag(name: string, href: string): string {
  return href.replace(/^[^#]*/, (page) => `${page}${page.includes("?") ? "&" : "?"}${name}`);
}

export const address = {
  /** The page is in an iframe of another one, which shows a lesson or a run and nothing else: ?embed#learn/03-network-splits */
  embedded: new URLSearchParams(location.search).has("embed"),
  hash: (): string => location.hash,
  search: (): string => location.search,
  /** The address of this page with another hash, for other people, who have their own language and screen. */
  with: (hash: string): string => without("lang|present|embed", location.href.replace(/#.*/, "")) + hash,
  /** The same for an iframe. */
  embedding: (hash: string): string => withFlag("embed", address.with(hash)),
  /** Other computers cannot open the addresses of this page. */
  isLocal: (): boolean => isLocalHost(location.host),
  /** Removes ?lang=, which would override the user's choice after a reload. */
  forgetLanguage: (): void => history.replaceState(history.state, "", without("lang", location.href)),
  presents: (): boolean => new URLSearchParams(location.search).has("present"),
  setPresents(on: boolean): void {
    const href = without("present", location.href);
    history.replaceState(history.state, "", on ? withFlag("present", href) : href);
  },
  reload: (): void => location.reload(),
  /** The user has gone back or forward, or has changed the address. */
  onChange: (call: () => void): void => addEventListener("popstate", call),
  /** The id of the run that this entry of the history shows. The browser keeps it across a reload, a crash and a discarded tab. */
  run: (): string | undefined => (history.state as { run?: string } | null)?.run,
  set(hash: string, how: "push" | "replace", run?: string): void {
    if (hash !== location.hash || run !== address.run()) history[`${how}State`]({ run }, "", location.href.replace(/#.*/, "") + hash);
  },
};
