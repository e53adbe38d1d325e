/**
 * Says why the page has not started. The build puts this script into index.html (inlineCode.ts), because no other file may load, so it can
 * import only what is there, too. It waits for the load event and not for a time, so a slow start is no failure.
 */
import { catalogAddresses, chooseLanguage } from "./i18n/choice";
import type { CatalogFile } from "./i18n/text";

/** Popovers are the newest feature that the page needs: a browser that has them has all the others. */
const isRecent = "showPopover" in HTMLElement.prototype;

let thrown = "";
addEventListener("error", ({ message }) => (thrown ||= message));

/** null: the page is in English, or its catalogue does not load either. */
let translated: CatalogFile | null = null;

function t(text: string, values: Readonly<Record<string, string | number>> = {}): string {
  return String(translated?.page[text] ?? text).replace(/\{(\w+)\}/g, (_, name: string) => String(values[name]));
}

async function loadCatalog(): Promise<CatalogFile | null> {
  const address = catalogAddresses().get(chooseLanguage(location.search));
  return address ? ((await (await fetch(address)).json()) as CatalogFile) : null;
}

addEventListener("load", () => {
  const isStyled = getComputedStyle(document.documentElement).getPropertyValue("--bg") !== "";
  if (!isStyled || !isRecent || !("started" in document.getElementById("app")!.dataset)) void explain();
});
// The load event does not wait for what main.ts imports later.
addEventListener("raftplay-failed", () => void explain());

async function explain(): Promise<void> {
  const app = document.getElementById("app")!;
  if (app.hidden) return;
  app.hidden = true;
  translated = await loadCatalog().catch(() => null);
  const sentence = await findCause();
  if (!sentence) return;
  const main = document.body.appendChild(document.createElement("main"));
  main.className = "cannot-start";
  main.lang = translated?.tag ?? "en";
  main.appendChild(document.createElement("h1")).textContent = t("raftplay cannot start");
  const paragraph = main.appendChild(document.createElement("p"));
  paragraph.setAttribute("role", "alert");
  paragraph.textContent = sentence;
}

/** Returns "" if the page goes to an address at which it can start. */
async function findCause(): Promise<string> {
  if (!isRecent) return t("This browser is too old: the page needs Safari or iOS 17, Firefox 125, or Chrome or Edge 114.");
  const { protocol, pathname, origin, search, hash } = location;
  if (protocol === "file:") {
    return t(
      "Browsers do not run this page from a disk: upload its folder to a web server, or run “python3 -m http.server” in it and open http://localhost:8000/.",
    );
  }
  const request = (url: string) => fetch(url, { cache: "no-store" }).catch(() => null);
  const files = document.querySelectorAll<HTMLScriptElement | HTMLLinkElement>("script[src], [rel=modulepreload], [rel=stylesheet]");
  for (const file of files) {
    const [url, expected] = "src" in file ? [file.src, "javascript"] : [file.href, file.rel === "stylesheet" ? "css" : "javascript"];
    const response = await request(url);
    const type = response?.headers.get("Content-Type") ?? t("no type");
    if (response?.ok && type.includes(expected)) continue;
    // At /raft, browsers look for the files of /raft/ in the folder above.
    const folder = /(\/|\.html?)$/.test(pathname) ? null : await request(`${origin}${pathname}/`);
    if (folder?.ok) {
      if (!folder.url.endsWith("/"))
        return t("This page’s address must end with a slash, but its host removes that: let it serve {path}/.", { path: pathname });
      location.replace(`${origin}${pathname}/${search}${hash}`);
      return "";
    }
    const name = new URL(url).pathname;
    if (!response)
      return t("The file {file} did not arrive: check your connection and your content blocker, then reload the page.", { file: name });
    if (!response.ok)
      return t("The host does not send {file} (status {status}): reload the page, or ask whoever runs the site to restore the file.", {
        file: name,
        status: response.status,
      });
    return t(
      "The host sends {file} as {type}, which browsers refuse: whoever runs the site must make it send this file as text/{expected}.",
      { file: name, type, expected },
    );
  }
  if (thrown) return t("Its script has failed ({error}): reload the page, or open it in a current browser.", { error: thrown });
  return t("Its files did not load: reload the page, or open it in a current browser.");
}
