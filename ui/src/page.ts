/** Starts the page with all its places. A first visit loads this while it shows the introduction; see main.ts. */
import { flushSync, mount } from "svelte";
import App from "./App.svelte";
import { t } from "./i18n";
import { firstMinute } from "./lesson/introduction";
import { formatRoute, lessonRoute } from "./model/navigation/route";
import { openAddress } from "./places";
import { loadWasm } from "./source/simulation/loadWasm";
import { KeptRun } from "./source/work/keptRun";
import { saveWorkWhenLeaving } from "./source/work/work";
import type { Exit } from "./view/learning/introduction/Introduction.svelte";
import { offerDare } from "./view/learning/introduction/offerDare.svelte";
import { playground } from "./view/playground/playground.svelte";
import { contributions } from "./view/session/contributions.svelte";
import { coreStatus } from "./view/session/coreStatus.svelte";
import { language } from "./view/session/language.svelte";
import { address } from "./view/session/navigation/address";
import { notices } from "./view/session/notices.svelte";
import { onScreen } from "./view/session/onScreen.svelte";
import { openDropped } from "./view/session/shell/controls.svelte";
import { until } from "./view/widgets/until.svelte";
import { whenIdle } from "./view/widgets/whenIdle";

let restLoaded: Promise<unknown> | undefined;

/** Loads the core, and then stores the page for use without a network. On a slow network, that holds up all other files. */
export function loadRest(): void {
  if (restLoaded) return;
  void language.loadRest();
  restLoaded = loadWasm({ inAdvance: true }).then(
    () => import.meta.env.PROD && !address.embedded && whenIdle(() => language.keepForOffline()),
  );
}

/** Opens the place that the address names. lacksLanguage: the user's language could not be loaded. */
export async function start(target: HTMLElement, lacksLanguage: boolean): Promise<void> {
  saveWorkWhenLeaving();
  const opened = openAddress();
  mount(App, { target });
  flushSync();
  import("./view/widgets/browser/adapt").catch(() => {}); // The page works without it.
  await opened;
  loadRest();
  if (lacksLanguage) notices.error(() => t("Your language could not be loaded. Reload the page to try again."));
}

/**
 * Opens the place for which the reader has left the introduction. With a dare, it resolves when the run is on the stage, or the page says
 * why it is not. The browser's Back leads to the introduction as a lesson.
 */
export async function startAfter({ route, dare, pasted, dropped }: Exit, target: HTMLElement, lacksLanguage: boolean): Promise<void> {
  const kept = dare && new KeptRun({ run: dare.run, seq: 0n, playing: true }, { origin: dare.origin, givenActions: 0 });
  void kept?.save(true);
  address.set(formatRoute(lessonRoute(firstMinute)), "replace");
  address.set(formatRoute(route), "push", kept?.id);
  await start(target, lacksLanguage);
  if (kept) {
    offerDare(() => contributions.activity === playground && playground.kept?.id === kept.id, dare.endMicros);
    await until(() => !playground.isOpening || coreStatus.problem !== "" || onScreen.condition.kind === "failed");
  }
  if (dropped) openDropped(dropped);
  if (pasted) dispatchEvent(Object.defineProperty(new Event("paste"), "clipboardData", { value: pasted }));
}
