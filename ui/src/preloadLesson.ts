/**
 * Asks for the catalogue of the user's language, and for the files of the first place, together with those that index.html names. That
 * saves several round trips. The build puts this script into index.html (inlineCode.ts). A wrong guess only costs time: main.ts and
 * places.ts decide what is opened.
 */
import { catalogAddresses, chooseLanguage } from "./i18n/choice";

/** The build lists the files in the page, so that the hash of this script does not depend on them. */
const listed = (name: string): string[] => document.querySelector<HTMLMetaElement>(`[name=raftplay-${name}]`)!.content.split(" ");

/** The introduction waits until the server has said that no class is going on. A static site has no server. */
const classes = document.querySelector("[name=raftplay-site]") ? [] : ["classroom.json"];

function filesOfFirstPlace(): readonly string[] {
  if (location.hash) return /^#(learn|lesson=)/.test(location.hash) ? [...listed("page"), ...listed("lesson")] : listed("page");
  try {
    const isKnown = Object.keys(localStorage).some((key) => key.startsWith("raftplay"));
    return isKnown || /embed|present/.test(location.search) ? listed("page") : [...listed("introduction"), ...classes];
  } catch {
    return listed("page");
  }
}

const catalogFile = catalogAddresses().get(chooseLanguage(location.search));
for (const href of [...(catalogFile ? [catalogFile] : []), ...filesOfFirstPlace()]) {
  const kind = href.endsWith(".js") ? { rel: "modulepreload" } : { rel: "preload", as: href.endsWith(".css") ? "style" : "fetch" };
  document.head.append(Object.assign(document.createElement("link"), kind, { crossOrigin: "", href }));
}
