import { flushSync, mount } from "svelte";
import "./theme.css";
import "./elements.css";
import App from "./App.svelte";
import { openAddress } from "./places";
import { loadWasm } from "./source/simulation/loadWasm";
import { address } from "./view/navigation/address";
import { loadLanguage } from "./view/session/language.svelte";
import { whenIdle } from "./view/widgets/whenIdle";

await loadLanguage(new URLSearchParams(address.with("").split("?")[1]).get("lang") ?? "en");
const opened = openAddress();
const target = document.getElementById("app")!;
mount(App, { target });
flushSync();
// Without this mark, startFailure.ts explains why the page has not started.
target.dataset.started = "";
import("./view/widgets/browser/adapt").catch(() => {}); // The page works without it.

// Browsers have service workers only over https and on localhost.
const keepForOffline = () => navigator.serviceWorker?.register("sw.js").then((registration) => registration.update()).catch(() => {});
// On a slow network, the core would hold up the small files of the first place.
void opened
  .then(() => loadWasm({ inAdvance: true }))
  .then(() => import.meta.env.PROD && !address.embedded && whenIdle(keepForOffline));
