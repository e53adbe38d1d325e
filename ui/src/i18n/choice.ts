/** Which language the page is shown in. The build also puts this into index.html (inlineCode.ts), so it can import nothing. */

/** The key in the browser's storage. */
export const languageKey = "raftplay.language";

/** The language for tests; see gettext/pseudoLanguage.ts. */
export const pseudoTag = "en-XA";

/** The addresses of the catalogues by their tags, as the build has listed them. */
export function catalogAddresses(): Map<string, string> {
  const list = document.querySelector<HTMLMetaElement>("[name=raftplay-catalogs]")?.content ?? "";
  return new Map(list.split(" ").map((item) => item.split("=") as [string, string]));
}

/** "zh-Hans" for zh, zh-SG and zh_cn; "" for what is no tag. */
function writtenLanguage(tag: string): string {
  try {
    const { language, script } = new Intl.Locale(tag.trim().replace(/_/g, "-")).maximize();
    return `${language}-${script}`;
  } catch {
    return "";
  }
}

/** The first of the wanted languages that the page has, in any region; otherwise English. */
export function matchLanguage(wanted: readonly string[], tags: readonly string[]): string {
  const all = ["en", ...tags];
  for (const tag of wanted.filter(writtenLanguage)) {
    const exact = all.find((own) => own.toLowerCase() === tag.toLowerCase());
    const found = exact ?? all.find((own) => writtenLanguage(own) === writtenLanguage(tag));
    if (found) return found;
  }
  return "en";
}

/** The address decides, then the menu, then the browser. search: the query of the page's address. */
export function chooseLanguage(search: string): string {
  let chosen = "";
  try {
    chosen = localStorage.getItem(languageKey) ?? "";
  } catch {
    // The browser forbids storage.
  }
  return matchLanguage([new URLSearchParams(search).get("lang") ?? "", chosen, ...navigator.languages], [...catalogAddresses().keys()]);
}
