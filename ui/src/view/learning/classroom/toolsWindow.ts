/** The teacher's tools in a window of their own, which stays on the teacher's screen while the class sees the page. */
import { mount, unmount } from "svelte";
import { t } from "../../../i18n";
import { leaveKeysToInputMethod } from "../../widgets/browser/inputMethod";
import Tools from "./Tools.svelte";

let opened: Window | null = null;

/** Reports whether the browser has allowed the window. */
export function openToolsWindow(): boolean {
  if (opened && !opened.closed) {
    opened.focus();
    return true;
  }
  const shown = (opened = window.open("", "", "popup,width=420,height=760"));
  if (!shown) return false;
  const { document: other } = shown;
  other.title = t("Tools – raftplay");
  for (const { name, value } of document.documentElement.attributes) other.documentElement.setAttribute(name, value);
  other.head.replaceChildren(...[...document.querySelectorAll("link[rel=stylesheet], style")].map((style) => style.cloneNode(true)));
  const target = other.createElement("main");
  target.style.padding = "1rem";
  other.body.replaceChildren(target);
  leaveKeysToInputMethod(shown);
  const tools = mount(Tools, { target });
  const close = () => shown.close();
  addEventListener("pagehide", close);
  shown.addEventListener("pagehide", () => {
    removeEventListener("pagehide", close);
    void unmount(tools);
  });
  return true;
}
