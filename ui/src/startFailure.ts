/**
 * Says why the page has not started. The build puts this script into index.html (inlineCode.ts), because no other file may load, so it can
 * import nothing. It waits for the load event and not for a time, so a slow start is no failure.
 */

/** Popovers are the newest feature that the page needs: a browser that has them has all the others. */
const isRecent = "showPopover" in HTMLElement.prototype;

let thrown = "";
addEventListener("error", ({ message }) => (thrown ||= message));

addEventListener("load", async () => {
  const app = document.getElementById("app")!;
  const isStyled = getComputedStyle(document.documentElement).getPropertyValue("--bg") !== "";
  if (isStyled && isRecent && "started" in app.dataset) return;
  app.hidden = true;
  const sentence = await findCause();
  if (!sentence) return;
  const main = document.body.appendChild(document.createElement("main"));
  main.className = "cannot-start";
  main.appendChild(document.createElement("h1")).textContent = "raftplay cannot start";
  const paragraph = main.appendChild(document.createElement("p"));
  paragraph.setAttribute("role", "alert");
  paragraph.textContent = sentence;
});

/** Returns "" if the page goes to an address at which it can start. */
async function findCause(): Promise<string> {
  if (!isRecent) return "This browser is too old: the page needs Safari or iOS 17, Firefox 125, or Chrome or Edge 114.";
  const { protocol, pathname, origin, search, hash } = location;
  if (protocol === "file:") {
    return "Browsers do not run this page from a disk: upload its folder to a web server, or run “python3 -m http.server” in it and open http://localhost:8000/.";
  }
  const request = (url: string) => fetch(url, { cache: "no-store" }).catch(() => null);
  const files = document.querySelectorAll<HTMLScriptElement | HTMLLinkElement>("script[src], [rel=modulepreload], [rel=stylesheet]");
  for (const file of files) {
    const [url, expected] = "src" in file ? [file.src, "javascript"] : [file.href, file.rel === "stylesheet" ? "css" : "javascript"];
    const response = await request(url);
    const type = response?.headers.get("Content-Type") ?? "no type";
    if (response?.ok && type.includes(expected)) continue;
    // At /raft, browsers look for the files of /raft/ in the folder above.
    const folder = /(\/|\.html?)$/.test(pathname) ? null : await request(`${origin}${pathname}/`);
    if (folder?.ok) {
      if (!folder.url.endsWith("/"))
        return `This page’s address must end with a slash, but its host removes that: let it serve ${pathname}/.`;
      location.replace(`${origin}${pathname}/${search}${hash}`);
      return "";
    }
    const name = new URL(url).pathname;
    if (!response) return `The file ${name} did not arrive: check your connection and your content blocker, then reload the page.`;
    if (!response.ok)
      return `The host does not send ${name} (status ${response.status}): reload the page, or ask whoever runs the site to restore the file.`;
    return `The host sends ${name} as ${type}, which browsers refuse: whoever runs the site must make it send this file as text/${expected}.`;
  }
  if (thrown) return `Its script has failed (${thrown}): reload the page, or open it in a current browser.`;
  return "Its files did not load: reload the page, or open it in a current browser.";
}
