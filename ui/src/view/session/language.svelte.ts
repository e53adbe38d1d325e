/** The language of the page. It can change at any time, and everything else stays as it is. */
import { activate, english, t, type Catalog, type CatalogFile, type Translations } from "../../i18n";
import { catalogAddresses, languageKey } from "../../i18n/choice";
import { sharedStorage } from "../../source/storage";

/** null if it does not arrive. */
function fetchJson<T>(address: string): Promise<T | null> {
  return fetch(address)
    .then((response) => (response.ok ? (response.json() as Promise<T>) : null))
    .catch(() => null);
}

class Language {
  #shown = $state.raw(english);
  /** The one that is being loaded, or else shown. */
  #wanted = "en";
  /** Of the language with which the page has started. */
  #first: CatalogFile | null = null;
  #isKept = false;

  constructor() {
    activate(english, () => void this.#shown);
  }

  get tag(): string {
    return this.#shown.tag;
  }

  /** Loads what the page needs to start. Resolves with false if it could not. */
  async loadFirst(tag: string): Promise<boolean> {
    this.#first = await fetchJson<CatalogFile>(catalogAddresses().get(tag)!);
    if (this.#first) this.#show({ ...this.#first, core: {} });
    return this.#first !== null;
  }

  async loadRest(): Promise<void> {
    const first = this.#first;
    const core = first && (await fetchJson<Translations>(first.coreAddress));
    if (core && this.#wanted === first.tag) this.#show({ ...first, core });
  }

  /** The user's choice, which is remembered. Resolves with false if the language could not be loaded; the page then stays as it is. */
  async choose(tag: string): Promise<boolean> {
    this.#wanted = tag;
    const address = catalogAddresses().get(tag);
    const first = address ? await fetchJson<CatalogFile>(address) : null;
    const core = first && (await fetchJson<Translations>(first.coreAddress));
    if (this.#wanted !== tag) return true;
    if (address && !core) return false;
    this.#show(first && core ? { ...first, core } : english);
    sharedStorage.set(languageKey, tag);
    if (this.#isKept) this.keepForOffline();
    return true;
  }

  /** Lets the service worker keep the page in this language. Browsers have service workers only over https and on localhost. */
  keepForOffline(): void {
    this.#isKept = true;
    const registered = navigator.serviceWorker?.register(this.tag === "en" ? "sw.js" : `sw.js?lang=${this.tag}`);
    registered?.then((registration) => registration.update()).catch(() => {});
  }

  #show(catalog: Catalog): void {
    activate(catalog);
    this.#shown = catalog;
    this.#wanted = document.documentElement.lang = catalog.tag;
    const description = t("Run, break and inspect a real etcd/raft cluster in your browser.");
    document.querySelector("meta[name=description]")?.setAttribute("content", description);
  }
}

export const language = new Language();
