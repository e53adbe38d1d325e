/**
 * If the page is about to open a lesson, asks for its files together with the page's own, which saves several round trips. The build puts
 * this script into index.html (inlineCode.ts), so it can import nothing. A wrong guess only costs time: places.ts decides what is opened.
 */

/** The build lists the files in the page, so that the hash of this script does not depend on them. */
const listed = (name: string): string[] => document.querySelector<HTMLMetaElement>(`[name=raftplay-${name}]`)!.content.split(" ");

function filesOfFirstPlace(): readonly string[] {
  if (location.hash) return location.hash.startsWith("#learn") ? listed("lesson") : [];
  try {
    const isKnown = Object.keys(localStorage).some((key) => key.startsWith("raftplay"));
    return isKnown || location.search.includes("embed") ? [] : [...listed("lesson"), ...listed("first-minute")];
  } catch {
    return [];
  }
}

for (const href of filesOfFirstPlace()) {
  const kind = href.endsWith(".js") ? { rel: "modulepreload" } : { rel: "preload", as: href.endsWith(".css") ? "style" : "fetch" };
  document.head.append(Object.assign(document.createElement("link"), kind, { crossOrigin: "", href }));
}
