import { flushSync, mount } from "svelte";
import "./theme.css";
import "./elements.css";
import App from "./App.svelte";
import { t } from "./i18n";
import { chooseLanguage } from "./i18n/choice";
import { openAddress } from "./places";
import { keepSecretsOverReloads } from "./source/secrets";
import { loadWasm } from "./source/simulation/loadWasm";
import { saveWorkWhenLeaving } from "./source/work/work";
import { address } from "./view/session/navigation/address";
import { language } from "./view/session/language.svelte";
import { notices } from "./view/session/notices.svelte";
import { whenIdle } from "./view/widgets/whenIdle";

const target = document.getElementById("app")!;

function start(): Promise<void> {
  saveWorkWhenLeaving();
  const opened = openAddress();
  mount(App, { target });
  flushSync();
  // Without this mark, startFailure.ts explains why the page has not started.
  target.dataset.started = "";
  import("./view/widgets/browser/adapt").catch(() => {}); // The page works without it.
  // On a slow network, the core would hold up the small files of the first place.
  void opened
    .then(() => void language.loadRest())
    .then(() => loadWasm({ inAdvance: true }))
    .then(() => import.meta.env.PROD && !address.embedded && whenIdle(() => language.keepForOffline()));
  return opened;
}

/** Nothing is shown before the catalogue has arrived, which may be after the load event. */
async function startIn(tag: string): Promise<void> {
  target.dataset.started = "";
  const isLoaded = await language.loadFirst(tag);
  await start();
  if (!isLoaded) notices.error(() => t("Your language could not be loaded. Reload the page to try again."));
}

keepSecretsOverReloads(address.reload);
const chosen = chooseLanguage(address.search());
void (chosen === "en" ? start() : startIn(chosen));
