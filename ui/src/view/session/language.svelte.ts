/** The language of the page. */
import { activate, english, type Catalog } from "../../i18n";

let changes = $state(0);

export async function loadLanguage(tag: string): Promise<void> {
  const list = document.querySelector<HTMLMetaElement>("[name=raftplay-catalogs]")!.content.split(" ");
  const url = list.find((item) => item.startsWith(`${tag}=`))?.split("=")[1];
  activate(url ? ((await (await fetch(url)).json()) as Catalog) : english, () => void changes);
  document.documentElement.lang = url ? tag : "en";
  changes++;
}
